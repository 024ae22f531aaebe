using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Server.Config;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Standby;

public sealed class StandbyFlagsSpec
{
    [Theory]
    [InlineData("standby-of=ftp://127.0.0.1:1", "invalid endpoint \"ftp://127.0.0.1:1\"")]
    [InlineData("standby-of=127.0.0.1:port", "invalid endpoint")]
    [InlineData("standby-of=127.0.0.1:99999", "invalid endpoint")]
    [InlineData("standby-of=http://", "invalid endpoint")]
    [InlineData("standby-of=http://root:secret@127.0.0.1:1", "takes no credentials")]
    [InlineData("standby-of=127.0.0.1:1 standby-user=root", "must be given together")]
    [InlineData("standby-of=127.0.0.1:1 standby-cert=a.pem", "must be given together")]
    [InlineData("standby-of=127.0.0.1:1 standby-cacert=missing.pem", "missing.pem")]
    [InlineData("standby-of=127.0.0.1:1 standby-user=root standby-password-file=missing", "cannot read --standby-password-file")]
    public void Invalid_flags_are_refused_with_their_cause(string flags, string cause)
    {
        var refusal = Assert.Throws<ConfigException>(() => Read(flags));
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Endpoints_may_lack_a_scheme_or_port()
    {
        var settings = Read("standby-of=HTTPS://localhost,127.0.0.1:1,http://[::1]:2/ data-dir=data")!;
        Assert.Equal([true, null, false], settings.Endpoints.Select(static endpoint => endpoint.IsSecure));
        Assert.Equal(Path.GetFullPath("data"), Path.GetDirectoryName(settings.SnapshotPath));
    }

    [Fact]
    public void Other_flags_are_ignored_without_a_source() => Assert.Null(Read("standby-user=root standby-cacert=missing.pem"));

    private static StandbySettings? Read(string flags) => StandbyFlags.Read(new FlagValues(
        ServerFlags.All.ToDictionary(static flag => flag.Name),
        flags.Split(' ').Select(static flag => flag.Split('=')).ToDictionary(static flag => flag[0], static flag => flag[1])));
}
