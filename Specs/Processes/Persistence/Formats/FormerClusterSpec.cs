using System.Text.Json;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Persistence.Formats;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Persistence.Formats;

/// <summary>
/// What an earlier build left on the disks of three members that were killed: the older half of the log in a
/// checkpoint, the rest in the log, and an alarm at its end.
/// </summary>
public sealed class FormerClusterSpec : IAsyncLifetime, IDisposable
{
    private const long Lease = 4711;
    private const long LastRevision = 49;

    private readonly TempDir _dir = new();
    private readonly List<MemberProcess> _members = [];

    public Task InitializeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("2026-11-22.members.txt", 1515962756)]
    public async Task Members_of_an_earlier_build_are_a_cluster_again_with_all_they_had(string recorded, uint hash)
    {
        Recorded.LayOut(recorded, _dir.Path);
        _members.AddRange(Enumerable.Range(0, 3).Select(Member));
        foreach (MemberProcess member in _members)
        {
            member.Start();
        }

        await Task.WhenAll(_members.Select(static member => member.WaitUntilReadyAsync()));
        foreach (MemberProcess member in _members)
        {
            await HoldsEverythingAsync(member, hash);
        }

        await using EtcdChannel channel = await _members[0].ConnectAsync();
        AlarmMember alarm = Assert.Single((await channel.UnaryAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms);
        Assert.Equal(AlarmType.Nospace, alarm.Alarm);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("later"), Value = ByteString.CopyFromUtf8("v") };
        GrpcCallException refusal = await Assert.ThrowsAsync<GrpcCallException>(async () => await channel.UnaryAsync(EtcdMethods.Put, put));
        Assert.Contains("space exceeded", refusal.Detail, StringComparison.Ordinal);
        await channel.UnaryAsync(
            EtcdMethods.Alarm,
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = alarm.Alarm, MemberID = alarm.MemberID });
        Assert.Equal(LastRevision + 1, (await channel.UnaryAsync(EtcdMethods.Put, put)).Header.Revision);
    }

    public async Task DisposeAsync()
    {
        foreach (MemberProcess member in _members)
        {
            await member.DisposeAsync();
        }
    }

    public void Dispose() => _dir.Dispose();

    /// <summary>Members use the recorded peer URLs, on loopback addresses that nothing else uses.</summary>
    private MemberProcess Member(int index)
    {
        string peerUrl = $"http://127.83.0.{index + 1}:2380";
        return MemberProcess.Of(ServerKind.ActorEtcd, MemberSettings.Alone(_dir.Path, $"infra{index}") with
        {
            InitialCluster = string.Empty,
            ExtraArguments = ["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl, "--enable-v2"],
        });
    }

    private static async Task HoldsEverythingAsync(MemberProcess member, uint hash)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        HashKVResponse sum = await channel.UnaryAsync(EtcdMethods.HashKV, new HashKVRequest { Revision = LastRevision });
        Assert.Equal((20L, hash), (sum.CompactRevision, sum.Hash));

        RangeResponse last = await channel.UnaryAsync(
            EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("l"), RangeEnd = ByteString.CopyFromUtf8("m") });
        Assert.Equal(["last=one", "leased=with"], last.Kvs.Select(static kv => $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"));

        LeaseTimeToLiveResponse lease = await channel.UnaryAsync(
            EtcdMethods.LeaseTimeToLive, new LeaseTimeToLiveRequest { ID = Lease, Keys = true });
        Assert.Equal((100_000_000L, "leased"), (lease.GrantedTTL, Assert.Single(lease.Keys).ToStringUtf8()));

        AuthUserGetResponse reader = await channel.UnaryAsync(AuthMethods.UserGet, new AuthUserGetRequest { Name = "reader" });
        Assert.Equal("r", Assert.Single(reader.Roles));
        MemberListResponse members = await channel.UnaryAsync(EtcdMethods.MemberList, new MemberListRequest());
        Assert.Equal(["infra0", "infra1", "infra2"], members.Members.Select(static known => known.Name).Order());

        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(90) };
        using var tree = JsonDocument.Parse(
            await http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/v2/keys/dir?recursive=true&sorted=true&quorum=true")));
        Assert.Equal(
            ["/dir/a=one", "/dir/b=two"],
            tree.RootElement.GetProperty("node").GetProperty("nodes").EnumerateArray()
                .Select(static node => $"{node.GetProperty("key").GetString()}={node.GetProperty("value").GetString()}"));
    }
}
