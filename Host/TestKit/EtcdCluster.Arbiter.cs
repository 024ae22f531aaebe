using System.Collections.Concurrent;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.TestKit;

/// <summary>The arbiter of a pair, which <see cref="EtcdClusterOptions.HasArbiter"/> adds.</summary>
public sealed partial class EtcdCluster
{
    private readonly Dictionary<string, string> _records = [];
    private readonly ConcurrentBag<MemberId> _withoutArbiter = [];

    /// <summary>
    /// Makes the arbiter unreachable for these members, or for all if none is given, until <see cref="Heal"/>. Link
    /// faults such as <see cref="Partition"/> do not affect it.
    /// </summary>
    /// <exception cref="InvalidOperationException">The cluster has no arbiter.</exception>
    public void FailArbiter(params EtcdMember[] side)
    {
        RequireArbiter();
        foreach (var member in side.Length == 0 ? Members : side)
        {
            _withoutArbiter.Add(member.Id);
        }
    }

    /// <summary>Deletes the arbiter's data. The pair makes a new record once both members run.</summary>
    /// <exception cref="InvalidOperationException">The cluster has no arbiter.</exception>
    public void WipeArbiter()
    {
        RequireArbiter();
        lock (_records)
        {
            _records.Clear();
        }
    }

    /// <summary>Waits until either member could continue without the other. Call it between two faults.</summary>
    /// <exception cref="InvalidOperationException">The cluster has no arbiter.</exception>
    /// <exception cref="TimeoutException">That is not so within <see cref="OperationTimeout"/>.</exception>
    public async Task WaitUntilProtectedAsync(CancellationToken cancellationToken = default)
    {
        RequireArbiter();
        var begun = TimeProvider.System.GetTimestamp();
        while ((await Task.WhenAll(Members.Select(ObstacleAtAsync)).ConfigureAwait(false)).Max() is { } obstacle)
        {
            if (TimeProvider.System.GetElapsedTime(begun) > OperationTimeout)
            {
                throw new TimeoutException($"the pair is not protected after {OperationTimeout}: {obstacle}");
            }

            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<string?> ObstacleAtAsync(EtcdMember member)
    {
        if (member.Node?.Pair is not { } pair)
        {
            return $"{member} does not serve";
        }

        try
        {
            using var deadline = new CancellationTokenSource(ConfirmWithin);
            var status = await pair.RefreshAsync(deadline.Token).ConfigureAwait(false);
            return status.Protection == Protection.Protected ? null : $"at {member}, {pair.Describe(status)}";
        }
        catch (OperationCanceledException)
        {
            return $"{member} does not respond";
        }
    }

    // The actors of a killed member run for a moment longer, and must not claim the record.
    private ArbiterStore? ArbiterOf(MemberId member) => _options.HasArbiter
        ? new ArbiterStore(_records, () => !_links.IsSilent(member) && !_withoutArbiter.Contains(member))
        : null;

    private void RequireArbiter()
    {
        if (!_options.HasArbiter)
        {
            throw new InvalidOperationException("the cluster has no arbiter; set EtcdClusterOptions.HasArbiter");
        }
    }
}
