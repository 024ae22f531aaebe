using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Host.Server.Startup;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Arbiter;

public sealed class LoneStartSpec
{
    private const string Listed = "https://127.0.0.1:2380";

    [Theory]
    [InlineData(Listed, false, true)]
    [InlineData("https://localhost:2380", false, true)]
    [InlineData("https://127.0.0.2:2380", true, true)]
    [InlineData("https://127.0.0.2:2380", false, false)]
    [InlineData("https://127.0.0.1:2381", false, false)]
    public async Task Holder_that_advertises_another_url_gets_no_record(string url, bool isDefault, bool getsIt) =>
        Assert.Equal(getsIt, await ReadAsync("epoch 1 held by 1", url, isDefault, tls: null) is { Record: not null });

    [Theory]
    [InlineData(100, "epoch 1 open", true)]
    [InlineData(1, "epoch 1 open", false)]
    [InlineData(1, "epoch 1 held by 1", true)]
    public async Task Member_with_an_expired_certificate_gets_only_a_record_that_it_holds(
        int hoursFromYesterday, string record, bool getsIt)
    {
        using var dir = new TempDir();
        using var authority = new TestAuthority(dir.Path, "ca");
        var own = authority.Issue("m1", validFor: TimeSpan.FromHours(hoursFromYesterday));
        var files = new TlsFiles(own.CertificatePath, own.KeyPath, authority.Path) { Protocol = TlsProtocol.Default };
        var rules = new PeerTlsRules(
            files, isAutomatic: false, skipsAddresses: false, new SystemNameResolver(), NullLogger.Instance);

        var response = await ReadAsync(record, Listed, isDefault: false, new PeerTls(rules));

        Assert.Equal((getsIt, getsIt), (response.Record is not null, response.Failure is null));
    }

    private static async Task<ArbiterResponse> ReadAsync(string record, string url, bool isDefault, IPeerTls? tls)
    {
        var settings = new StartupSettings
        {
            DataDirectory = "data",
            Name = "m1",
            PeerUrls = [url],
            HasDefaultPeerUrls = isDefault,
            InitialCluster = new Dictionary<string, ImmutableArray<string>>(),
        };
        using var arbiter = new MemberArbiter(new Store(record), clusterId: 1, static () => null)
        {
            LoneStart = new(settings, new(new MemberId(1), "m1", [Listed], []), tls, Resolve),
        };
        var response = new TaskCompletionSource<ArbiterResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        arbiter.Begin(new ArbiterCall.Read(1), response.SetResult);
        return await response.Task;

        static IPAddress[] Resolve(string host) => [host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(host)];
    }

    private sealed class Store(string record) : IRecordStore
    {
        public string? Read(string name) => record;

        public string? Swap(string name, string? expected, string replacement) => throw new NotSupportedException();

        public void Delete(string name) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
