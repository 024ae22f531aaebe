using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

public sealed partial class InitSpec
{
    private const string TwoMembers = "--member m1=10.0.0.1 --member m2=10.0.0.2";

    [Fact]
    public void Arbiter_and_its_files_pass_to_a_replacement_but_not_to_a_standby()
    {
        using var authority = new TestAuthority(_dir.Path, "other");
        var (client, password) = (authority.Issue("pair"), Path.Combine(_dir.Path, "password"));
        File.WriteAllText(password, "ends in a space ");
        Init($"{TwoMembers} --arbiter https://10.0.0.9:2379/pairs --arbiter-cacert {authority.Path} --arbiter-user u"
            + $" --arbiter-cert {client.CertificatePath} --arbiter-key {client.KeyPath}"
            + $" --arbiter-password-file {password}");
        File.Delete(password);

        var replaced = Init("replace m2=10.0.0.3");
        Init("standby far --member s1=10.0.1.1");
        Init("renew");

        Assert.Contains("safe-to-stop m1", replaced, StringComparison.Ordinal);
        Assert.Contains("the arbiter's credentials", replaced, StringComparison.Ordinal);
        Assert.All([OptionsOf("m1").Arbiter!, OptionsOf("m2").Arbiter!], static arbiter => Assert.Equal(
            ("pairs/", "u", "ends in a space ", "O=specs, CN=pair"),
            (arbiter.Prefix, arbiter.User, arbiter.PasswordFile!.ReadText(), arbiter.Tls!.Certificate!.Subject)));
        Assert.Null(OptionsOf("far/s1").Arbiter);
        Assert.Empty(Directory.GetFiles(Path.Combine(Root, "far", "s1"), "arbiter*"));
    }

    [Theory]
    [InlineData($"{Three} --arbiter s3://bucket/p", "exactly two")]
    [InlineData($"{TwoMembers} --arbiter https://10.0.0.2:2379/p", "this cluster itself")]
    [InlineData($"{TwoMembers} --arbiter https://10.0.0.2:4000/p", "fail together with m2")]
    [InlineData($"{TwoMembers} --arbiter s3://bucket/$HOME", "cannot hold")]
    [InlineData($"{TwoMembers} --arbiter-user u", "needs --arbiter")]
    [InlineData("renew --arbiter s3://bucket/p", "does not apply")]
    public void Arbiter_that_cannot_work_is_refused_before_anything_is_written(string command, string reason)
    {
        Assert.Contains(reason, Assert.Throws<ConfigException>(() => Init(command)).Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Root));
    }
}
