using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Raft;
using Akka.Configuration;
using Akka.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>
/// An in-process cluster for tests. Each member is an embedded node in its own actor system, with real sockets, real time, and
/// real files in the temporary directory. The test injects faults into members, links and disks:
/// <code>
/// await using var cluster = await EtcdCluster.StartAsync(members: 3, seed: 42);
/// var leader = await cluster.LeaderAsync();
/// await leader.KillAsync();
/// await (await cluster.LeaderAsync()).Etcd.PutAsync("still", "there");
/// await leader.RestartAsync();
/// </code>
/// </summary>
public sealed partial class EtcdCluster : IAsyncDisposable
{
    /// <summary>The timeout for starting the cluster, electing a leader, restarting a member and changing the membership.</summary>
    public static readonly TimeSpan OperationTimeout = TimeSpan.FromMinutes(2);

    private const string Token = "test";

    private static readonly TimeSpan ConfirmWithin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("etcd-cluster-");
    private readonly EtcdClusterOptions _options;
    private readonly MemberUrls _urls = new();
    private readonly MemberLinks _links;
    private bool _isDisposed;

    private EtcdCluster(EtcdClusterOptions options)
    {
        _options = options;
        _links = new MemberLinks(options.Seed);
        Random = new Random(options.Seed);
        int[] numbers = [.. Enumerable.Range(1, options.Members)];
        var initialCluster = string.Join(',', numbers.Select(NameAndUrlOf));
        Members = [.. numbers.Select(number => NewMember(number, initialCluster, joins: false))];
    }

    /// <summary>All members, including killed ones and excluding removed ones.</summary>
    public IReadOnlyList<EtcdMember> Members { get; private set; }

    /// <summary>
    /// A seeded random source for the test. The same seed repeats these numbers and the election timeouts, but not thread scheduling or
    /// network timing.
    /// </summary>
    public Random Random { get; }

    /// <summary>Starts the members and waits until all of them serve.</summary>
    /// <param name="members">The number of members.</param>
    /// <param name="seed">Seeds <see cref="Random"/> and the election timeouts.</param>
    /// <param name="configure">
    /// Adds the application under test to the actor system of each member, each time that it starts; without <c>WithEtcd</c>, which
    /// the cluster adds itself.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait and stops the members that have started.</param>
    /// <exception cref="TimeoutException">The members do not serve within <see cref="OperationTimeout"/>.</exception>
    public static Task<EtcdCluster> StartAsync(
        int members = 3, int seed = 1, Action<AkkaConfigurationBuilder>? configure = null, CancellationToken cancellationToken = default)
        => StartAsync(new EtcdClusterOptions { Members = members, Seed = seed, ConfigureAkka = (akka, _) => configure?.Invoke(akka) }, cancellationToken);

    /// <summary>Starts the members and the client-only instances, and waits until all of them serve.</summary>
    /// <exception cref="InvalidOperationException">The options need client listeners, and the package ActorEtcd.Server is missing.</exception>
    /// <exception cref="TimeoutException">The instances do not serve within <see cref="OperationTimeout"/>.</exception>
    public static async Task<EtcdCluster> StartAsync(EtcdClusterOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.Members);
        ArgumentOutOfRangeException.ThrowIfNegative(options.Clients);
        if (options.HasClientListeners && Type.GetType(EmbeddedSettings.SectionOf(Config.Empty).GetString("server-plugin-class")) is null)
        {
            throw new InvalidOperationException("client-only instances need members with client listeners; add the package ActorEtcd.Server");
        }

        var cluster = new EtcdCluster(options);
        try
        {
            await Task.WhenAll(cluster.Members.Select(member => member.StartAsync(cancellationToken))).ConfigureAwait(false);
            await Task.WhenAll(Enumerable.Range(0, options.Clients).Select(_ => cluster.NewClient().StartAsync(cancellationToken))).ConfigureAwait(false);
            await Task.WhenAll(cluster.Instances.Select(instance => instance.WaitUntilServingAsync(cancellationToken))).ConfigureAwait(false);
            if (options is { HasArbiter: true, Members: 2 })
            {
                await cluster.WaitUntilProtectedAsync(cancellationToken).ConfigureAwait(false);
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Waits for a leader that a quorum confirms, and returns it.</summary>
    /// <exception cref="TimeoutException">There is none within <see cref="OperationTimeout"/>.</exception>
    public async Task<EtcdMember> LeaderAsync(CancellationToken cancellationToken = default)
    {
        using var deadline = new CancellationTokenSource(OperationTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            while (true)
            {
                if (await ConfirmedLeaderAsync(either.Token).ConfigureAwait(false) is { } leader)
                {
                    return leader;
                }

                await Task.Delay(Pause, either.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException($"no member became the leader of a quorum within {OperationTimeout}");
        }
    }

    /// <summary>Stops all instances and deletes their data.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return;
        }

        await Task.WhenAll(Instances.Concat(_removed).Select(static member => member.EndAsync())).ConfigureAwait(false);
        _changing.Dispose();
        await DeleteDataAsync().ConfigureAwait(false);
    }

    // A killed member may still be writing a file. On Windows, a mapped file may have to stay until the process exits.
    private async Task DeleteDataAsync()
    {
        var begun = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                _data.Delete(recursive: true);
                return;
            }
            catch (IOException) when (TimeProvider.System.GetElapsedTime(begun) < OperationTimeout)
            {
                await Task.Delay(Pause).ConfigureAwait(false);
            }
            catch (UnauthorizedAccessException) when (!Os.IsLinux)
            {
                return;
            }
        }
    }

    // Several members may believe that they lead. Only the one with the highest term can be confirmed.
    private async Task<EtcdMember?> ConfirmedLeaderAsync(CancellationToken cancellationToken)
    {
        var leader = Members
            .Select(static member => (Member: member, member.Node))
            .Where(static found => found.Node is { Status.Role: RaftRole.Leader })
            .OrderByDescending(static found => found.Node!.Status.Term)
            .FirstOrDefault();
        if (leader.Node is not { } node)
        {
            return null;
        }

        try
        {
            await node.LinearizeAsync().AsTask().Observed().WaitAsync(ConfirmWithin, cancellationToken).ConfigureAwait(false);
            return node.Status.Role == RaftRole.Leader ? leader.Member : null;
        }
        catch (Exception refusal) when (refusal is EtcdException or TimeoutException)
        {
            return null;
        }
    }
}
