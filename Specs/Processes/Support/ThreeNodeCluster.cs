using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Three member processes on loopback with a directory of their own.</summary>
internal sealed class ThreeNodeCluster : ProcessCluster
{
    private static readonly TimeSpan LeaderWithin = TimeSpan.FromSeconds(90);

    private ThreeNodeCluster(ServerKind kind, Func<MemberSettings, MemberSettings> adapt, IReadOnlyList<string> extraArguments)
    {
        var founders = MemberSettings.Together(Enumerable.Range(0, 3).Select(number =>
            MemberSettings.Alone(Root, $"infra{number}") with
            {
                DataDir = Path.Combine(Root, $"infra{number}.etcd"),
                ExtraArguments = extraArguments,
            }));
        Members = [.. founders.Select(settings => Own(kind, adapt(settings)))];
    }

    public IReadOnlyList<MemberProcess> Members { get; }

    public string Endpoints => string.Join(',', Members.Select(member => member.Endpoint));

    public static Task<ThreeNodeCluster> StartAsync(ServerKind kind, params string[] extraArguments)
        => StartAsync(kind, static settings => settings, extraArguments);

    /// <param name="kind">What is started.</param>
    /// <param name="adapt">Has the last word on each member's settings.</param>
    /// <param name="extraArguments">Flags of every member.</param>
    public static Task<ThreeNodeCluster> StartAsync(ServerKind kind, Func<MemberSettings, MemberSettings> adapt, params string[] extraArguments)
        => StartAsync(kind, adapt, static _ => { }, extraArguments);

    public static async Task<ThreeNodeCluster> StartAsync(
        ServerKind kind, Func<MemberSettings, MemberSettings> adapt, Action<ThreeNodeCluster> beforeStart, params string[] extraArguments)
    {
        var cluster = new ThreeNodeCluster(kind, adapt, extraArguments);
        await cluster.StartOrDisposeAsync(() =>
        {
            beforeStart(cluster);
            return cluster.StartAllAsync();
        });
        return cluster;
    }

    /// <summary>Starts the members that are not running and waits until all are ready.</summary>
    public async Task StartAllAsync()
    {
        await StartTogetherAsync(Members);
        foreach (MemberProcess member in Members)
        {
            await Poll.UntilAsync($"{member.Settings.Name} to know of all where clients find them", LeaderWithin, () => KnowsAllAsync(member));
        }
    }

    private async Task<bool> KnowsAllAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        try
        {
            MemberListResponse list = await channel.UnaryAsync(EtcdMethods.MemberList, new MemberListRequest(), TimeSpan.FromSeconds(10));
            return list.Members.Count(static known => known.ClientURLs.Count > 0) >= Members.Count;
        }
        catch (GrpcCallException refusal) when (refusal.Detail == "etcdserver: user name is empty")
        {
            return true;
        }
    }

    /// <summary>The member that the running ones agree on as leader.</summary>
    public async Task<MemberProcess> LeaderAsync()
    {
        return await Poll.UntilAsync("one leader known to all running members", LeaderWithin, async () =>
        {
            var views = new List<(MemberProcess Member, StatusResponse Status)>();
            foreach (MemberProcess member in Members.Where(member => member.IsRunning))
            {
                await using EtcdChannel channel = await member.ConnectAsync();
                views.Add((member, await channel.UnaryAsync(
                    EtcdMethods.Status, new StatusRequest(), TimeSpan.FromSeconds(10))));
            }

            ulong leader = views[0].Status.Leader;
            bool agreed = leader != 0 && views.All(view => view.Status.Leader == leader);
            return agreed ? views.Find(view => view.Status.Header.MemberId == leader).Member : null;
        });
    }

    public async Task<MemberProcess> FollowerAsync()
    {
        MemberProcess leader = await LeaderAsync();
        return Members.First(member => member.IsRunning && member != leader);
    }
}
