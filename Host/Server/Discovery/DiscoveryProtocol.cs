using System.Collections.Immutable;
using System.Globalization;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;

namespace ActorEtcd.Host.Server.Discovery;

/// <summary>
/// The discovery protocol: each member registers under a shared token, and the first <c>size</c> registrations form the cluster (etcd:
/// <c>v2discovery</c>, <c>v3discovery</c>).
/// </summary>
internal sealed class DiscoveryProtocol(IRegistry registry, LogWriter log, TimeProvider time)
{
    private const string Caller = "discovery";

    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(256));

    private int _failures;

    /// <summary>Registers and waits until the cluster is complete.</summary>
    /// <exception cref="ClusterFullException">The cluster has reached its size without this member.</exception>
    /// <exception cref="ConfigException">The cluster size is missing or invalid, or the registrations are invalid.</exception>
    public async Task<ImmutableArray<InitialMember>> JoinAsync(string id, string text, CancellationToken cancellation)
    {
        var (size, found, _) = await ReadAsync(cancellation);
        ThrowIfFull(size, found, id);
        if (found.All(one => one.Id != id))
        {
            await RetryAsync("register", () => registry.RegisterAsync(id, text, cancellation), cancellation);
        }

        return await CompleteAsync(id, cancellation);
    }

    /// <summary>Waits, without registering, until the cluster is complete.</summary>
    /// <exception cref="ConfigException">The cluster size is missing or invalid, or the registrations are invalid.</exception>
    public Task<ImmutableArray<InitialMember>> GetClusterAsync(CancellationToken cancellation) => CompleteAsync(id: null, cancellation);

    /// <summary>Neither registers nor waits.</summary>
    /// <returns>Null while the cluster is not complete.</returns>
    /// <exception cref="ConfigException">The cluster size is missing or invalid.</exception>
    public async Task<ImmutableArray<InitialMember>?> FindClusterAsync(CancellationToken cancellation)
    {
        var (size, found, _) = await ReadAsync(cancellation);
        return found.Count >= size ? ClusterOf(found, size) : size == 1 ? [] : null;
    }

    private async Task<ImmutableArray<InitialMember>> CompleteAsync(string? id, CancellationToken cancellation)
    {
        while (true)
        {
            var (size, found, index) = await ReadAsync(cancellation);
            if (id is not null)
            {
                ThrowIfFull(size, found, id);
            }

            if (found.Count >= size)
            {
                log.Write(LogSeverity.Info, Caller, "found all needed peers from discovery server", ("found-peers", size));
                return ClusterOf(found, size);
            }

            log.Write(
                LogSeverity.Info,
                Caller,
                "found peers from discovery server; waiting for more",
                ("found-peers", found.Count),
                ("needed-peers", size - found.Count));
            await RetryAsync("waiting for other nodes", () => registry.WaitAsync(index, cancellation), cancellation);
        }
    }

    private async Task<(int Size, List<Registration> Found, long Index)> ReadAsync(CancellationToken cancellation)
    {
        RegistryState state = null!;
        await RetryAsync("cluster status check", async () => state = await registry.ReadAsync(cancellation), cancellation);
        if (state.SizeText is null)
        {
            throw new ConfigException("discovery: size key not found");
        }

        return int.TryParse(state.SizeText, NumberStyles.None, CultureInfo.InvariantCulture, out var size) && size > 0
            ? (size, [.. state.Registrations.OrderBy(static one => one.CreatedAt)], state.Index)
            : throw new ConfigException("discovery: size key is bad");
    }

    private static void ThrowIfFull(int size, List<Registration> found, string id)
    {
        if (found.Count >= size && found.Take(size).All(one => one.Id != id))
        {
            throw new ClusterFullException(ClusterOf(found, size));
        }
    }

    private static ImmutableArray<InitialMember> ClusterOf(List<Registration> found, int size)
    {
        ImmutableArray<InitialMember> members;
        try
        {
            members = InitialMember.ParseCluster(string.Join(',', found.Take(size).Select(static one => one.Text)));
        }
        catch (ConfigException error)
        {
            throw new ConfigException($"discovery: invalid URL: {error.Message}");
        }

        return members.Length == size ? members : throw new ConfigException("discovery: found duplicate name");
    }

    private async Task RetryAsync(string step, Func<Task> attempt, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await attempt();
                _failures = 0;
                return;
            }
            catch (RegistryUnavailableException failure)
            {
                log.Write(
                    LogSeverity.Warn,
                    Caller,
                    "retry connecting to discovery service",
                    ("reason", step),
                    ("error", failure.Message),
                    ("backoff", Retry.Pause(_failures).ToString("c", CultureInfo.InvariantCulture)));
                await Retry.WaitAsync(time, cancellation, _failures++);
            }
        }
    }
}
