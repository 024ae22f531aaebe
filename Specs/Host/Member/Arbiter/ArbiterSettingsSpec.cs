using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Arbiter;

public sealed class ArbiterSettingsSpec
{
    [Theory]
    [InlineData("HTTP://LocalHost:80/a/B%20c/", "a/B c/", "http://localhost:80")]
    [InlineData("https://[::1]:1,https://127.0.0.1:2//pairs", "/pairs/", "https://[::1]:1 https://127.0.0.1:2")]
    [InlineData("S3://bucket/pairs?endpoint=http://127.0.0.1:1&region=r", "pairs/", "")]
    public void Every_source_of_settings_gives_the_same_place(string url, string prefix, string endpoints)
    {
        using var dir = new TempDir();
        var (yaml, list) = (Path.Combine(dir.Path, "a.yml"), $"[\"{string.Join("\", \"", url.Split(','))}\"]");
        File.WriteAllText(yaml, $"arbiter: {list}");
        ArbiterSettings[] all =
        [
            OfFlags($"--arbiter={url}"), OfFlags($"--config-file={yaml}"),
            OfFlags("--name=a", new() { ["ETCD_ARBITER"] = url }),
            OfHocon($"akka.etcd.arbiter = {list}"), OfHocon(new EtcdOptions { Arbiter = url }.ToHocon()),
        ];

        Assert.All(all, one => Assert.Equal(
            (prefix, endpoints), (one.Prefix, string.Join(' ', one.Endpoints.Select(static place => place.Text)))));
    }

    [UnixFact("paths without a drive")]
    public void Directory_is_refused() => Unusable_setting_is_refused_without_showing_secrets("/mnt/share", "file share");

    [Theory]
    [InlineData("file:///mnt/share", "file share")]
    [InlineData("127.0.0.1:1/p", "expected https://")]
    [InlineData("https://localhost/p", "expected https://")]
    [InlineData("http://127.0.0.1:1/p?password=hidden", "expected https://")]
    [InlineData("http://user:hidden@127.0.0.1:1/p", "takes no credentials")]
    [InlineData("s3://user:hidden@bucket/p", "expected a bucket name")]
    [InlineData("s3://one/p,s3://other/p", "only one bucket")]
    [InlineData("http://127.0.0.1:1", "one key prefix")]
    [InlineData("http://127.0.0.1:1/p,http://127.0.0.1:2/q", "one key prefix")]
    [InlineData("http://127.0.0.1:1/p --pre-vote=false", "needs --pre-vote")]
    [InlineData("http://127.0.0.1:1/p --standby-of=127.0.0.1:2", "a standby cannot")]
    [InlineData("http://127.0.0.1:1/p --advertise-client-urls=http://127.0.0.1:1", "this cluster itself")]
    [InlineData("http://127.0.0.1:1/p --arbiter-cacert=ca.pem", "cannot protect")]
    [InlineData("http://127.0.0.1:1/p --arbiter-user=u", "must be given together")]
    [InlineData("s3://bucket/p --arbiter-user=u", "AWS variables")]
    public void Unusable_setting_is_refused_without_showing_secrets(string flags, string reason)
    {
        var message = Assert.Throws<ConfigException>(() => OfFlags($"--arbiter={flags}")).Message;

        Assert.Contains(reason, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("arbiter = \"http://127.0.0.1:1/p\", pre-vote = off", "needs akka.etcd.pre-vote")]
    [InlineData("arbiter.url = \"http://127.0.0.1:1/p\"", "akka.etcd.arbiter is invalid")]
    [InlineData("arbiter-user = u", "needs akka.etcd.arbiter")]
    public void Unusable_hocon_is_refused_by_its_key(string hocon, string reason) => Assert.Contains(
        reason,
        Assert.Throws<ConfigurationException>(() => OfHocon($"akka.etcd {{ {hocon} }}")).Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("closed", 0, 0UL)]
    [InlineData("epoch 12 open", 12, 0UL)]
    [InlineData("epoch 3 held by ffffffffffffffff", 3, ulong.MaxValue)]
    public void Record_keeps_its_stored_form(string text, long epoch, ulong holder)
        => Assert.Equal(new ArbiterRecord(epoch, new MemberId(holder)), RecordText.Parse(text));

    [Fact]
    public void Any_other_text_is_no_record() => Assert.All(
        [
            "", "open", "closed\n", "epoch 0 open", "epoch -1 open", "epoch 01 open", "epoch 1", "epoch 1 held by",
            "epoch 1 held by 0", "epoch 1 held by AB", "epoch 1 held by m1", "epoch 1 open by ab",
        ],
        static text => Assert.Null(RecordText.Parse(text)));

    internal static ArbiterSettings OfFlags(string flags, Dictionary<string, string>? environment = null)
        => ArbiterFlags.Read(FlagParser.Parse(ServerFlags.All, flags.Split(' '), environment ?? [], static _ => { }))!;

    internal static ArbiterSettings OfHocon(string hocon)
        => EmbeddedSettings.Read(EmbeddedSettings.SectionOf($"akka.etcd.data-directory = data\n{hocon}")).Arbiter!;
}
