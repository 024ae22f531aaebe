using System.Collections.Immutable;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>A cluster of processes whose membership is changed with the real etcdctl.</summary>
internal sealed class GrowingCluster : ProcessCluster
{
    /// <summary>The health interval of 5 s has to pass between two changes, on a machine that may be busy.</summary>
    private static readonly TimeSpan ChangeWithin = TimeSpan.FromSeconds(120);

    /// <summary>Errors that mean an earlier attempt succeeded but its response was lost.</summary>
    private static readonly string[] MadeBefore =
        ["etcdserver: Peer URLs already exists", "etcdserver: member not found", "etcdserver: can only promote a learner member"];

    /// <summary>The current members, in joining order.</summary>
    public ImmutableList<MemberProcess> Members { get; private set; } = [];

    public string Endpoints => string.Join(',', Members.Select(member => member.Endpoint));

    public static async Task<GrowingCluster> StartAsync(params string[] extraArguments)
    {
        var cluster = new GrowingCluster();
        var first = MemberSettings.Alone(cluster.Root, "m0") with { ExtraArguments = extraArguments };
        await cluster.StartOrDisposeAsync(cluster.Enlist(first).StartAndWaitAsync);
        return cluster;
    }

    /// <summary>Adds a member as its operator would, and waits until it serves.</summary>
    public async Task<MemberProcess> AddAsync(bool asLearner = false)
    {
        var settings = MemberSettings.Alone(Root, $"m{Owned.Count}");
        string[] arguments = ["member", "add", settings.Name, "--peer-urls=" + settings.PeerUrl];
        await ChangeAsync(asLearner ? [.. arguments, "--learner"] : arguments);
        return await JoinAsync(settings, waits: !asLearner);
    }

    public async Task<MemberProcess> JoinAsync(MemberSettings settings, bool waits)
    {
        var joining = Enlist(settings.Joining(Members.Select(static member => member.Settings)));
        joining.Start();
        if (waits)
        {
            await joining.WaitUntilReadyAsync();
        }

        return joining;
    }

    /// <summary>Removes a member and waits for its process to exit.</summary>
    public async Task RemoveAsync(MemberProcess member)
    {
        var id = await IdOfAsync(member);
        Members = Members.Remove(member);
        await ChangeAsync("member", "remove", id);
        if (member.IsRunning)
        {
            Assert.Equal(0, await member.WaitForExitAsync());
            Assert.Contains("the member has been permanently removed from the cluster", member.Log, StringComparison.Ordinal);
        }
    }

    /// <summary>Looks up the member's hexadecimal ID by peer URL in the member list.</summary>
    public async Task<string> IdOfAsync(MemberProcess member)
    {
        var list = await ListAsync();
        return list.Single(line => line.Contains(member.Settings.PeerUrl, StringComparison.Ordinal)).Split(',')[0];
    }

    public async Task<string[]> ListAsync()
        => (await Etcdctl.UntilTakenAsync(Endpoints, "member", "list")).Succeeded().Split('\n');

    /// <summary>Retries a membership change until the strict reconfiguration check accepts it.</summary>
    public async Task ChangeAsync(params string[] arguments)
    {
        bool maybe = false;
        await Poll.UntilAsync(string.Join(' ', arguments), ChangeWithin, async () =>
        {
            var result = await Etcdctl.RunAsync(Endpoints, arguments);
            if (result.ExitCode == 0 || (maybe && Array.Exists(MadeBefore, text => result.Errors.Contains(text, StringComparison.Ordinal))))
            {
                return true;
            }

            // A change that the health check rejected was certainly not applied.
            maybe |= !result.Errors.Contains("etcdserver: unhealthy cluster", StringComparison.Ordinal)
                && !result.Errors.Contains("etcdserver: re-configuration failed", StringComparison.Ordinal);
            throw new InvalidOperationException(result.Errors);
        });
    }

    /// <summary>Waits until the member's local state contains the expected keys and values.</summary>
    public static Task HasAsync(MemberProcess member, IReadOnlyDictionary<string, string> expected)
        => Poll.UntilAsync($"{member.Settings.Name} to have {expected.Count} keys", ChangeWithin, async () =>
        {
            await using EtcdChannel channel = await member.ConnectAsync();
            var all = new RangeRequest
            {
                Key = ByteString.CopyFromUtf8("\0"),
                RangeEnd = ByteString.CopyFromUtf8("\0"),
                Serializable = true,
            };
            RangeResponse found = await channel.UnaryAsync(EtcdMethods.Range, all, TimeSpan.FromSeconds(30));
            var values = found.Kvs.ToDictionary(pair => pair.Key.ToStringUtf8(), pair => pair.Value.ToStringUtf8());
            string[] lacking = [.. expected.Where(pair => values.GetValueOrDefault(pair.Key) != pair.Value).Select(pair => pair.Key)];
            return lacking.Length == 0
                ? true
                : throw new InvalidOperationException($"lacks {lacking.Length}: {string.Join(", ", lacking.Take(10))}");
        });

    private MemberProcess Enlist(MemberSettings settings)
    {
        var member = Own(SpecEnvironment.ServerUnderTest, settings);
        Members = Members.Add(member);
        return member;
    }
}
