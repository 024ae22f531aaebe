using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Store;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>
/// Replays the sources that a plan depends on, and plans again with what that shows. The chosen source comes last, so
/// that it is usually replayed only once. One store exists at a time.
/// </summary>
internal sealed class SourceSelection(
    SourceSet sources, RestoreTarget target, string scratchParent, RestoreProgress progress) : IDisposable
{
    /// <summary>The revisions at which each source's keys were to be hashed in its last replay.</summary>
    private readonly Dictionary<string, long[]> _hashed = [];

    private ScratchStore? _scratch;
    private (string Name, Applier Applier)? _replayed;

    /// <summary>Whether an install will compare the hosts' data with the sources.</summary>
    public bool IsForInstall { get; init; }

    /// <summary>The state of the chosen source.</summary>
    public Applier State => _replayed!.Value.Applier;

    public ISegmentStorage Storage => _scratch!.Import.Storage;

    public async Task<RecoveryPlan> PlanAsync(RecoveryRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var plan = RecoveryPlanner.Plan(sources.Facts, request);
            var next = sources.Facts.Where(source => IsInexact(source, plan))
                .Concat(plan.Candidates)
                .Concat(plan.Candidates.Append(plan.Chosen).SelectMany(PeersOf))
                .Concat(PassedOver(request, plan))
                .FirstOrDefault(static source => !source.IsReplayed)
                ?? plan.Candidates.FirstOrDefault(one => RevisionsFor(one).Except(_hashed[one.Name]).Any())
                ?? (plan.Chosen?.Name == _replayed?.Name ? null : plan.Chosen);
            if (next is null)
            {
                return plan;
            }

            await ReplayAsync(sources[next.Name], cancellation);
        }
    }

    public void Dispose() => _scratch?.Dispose();

    // The log of a damaged directory does not bound its revision, nor does that of a standby. A snapshot may
    // contradict the keys of a log that covers it.
    private static bool IsInexact(SourceFacts source, RecoveryPlan plan)
    {
        var isOfOtherCluster = plan.Chosen is { } chosen && chosen.Log.ClusterId != source.Log.ClusterId;
        return source.HasLostEnd || source.Kind == SourceKind.Snapshot
            || (source.Kind == SourceKind.Directory && isOfOtherCluster);
    }

    // All clusters are equal at revision 1.
    private static ImmutableDictionary<long, uint> KeyHashesOf(StoreView view, long[] revisions) => revisions
        .Where(revision => revision > 1 && revision >= view.CompactRevision && revision <= view.Revision)
        .Distinct()
        .ToImmutableDictionary(static at => at, at => view.HashKvOfSource(at, at, bumpedRevision: 0));

    // Enabling authentication is the only change that does not raise its revision.
    private static (ulong, ulong) AccessOf(Applier state) => (
        (2 * state.Auth.Revision) + (state.Auth.IsEnabled ? 1UL : 0),
        StateHash.Mix(state.Auth.Digest, state.Store.Quotas.Digest));

    // The planner takes directories with the same log for equal, which only their hashes can prove.
    private IEnumerable<SourceFacts> PeersOf(SourceFacts? source) => source is { Kind: SourceKind.Directory }
        ? sources.Facts.Where(other => other is { Kind: SourceKind.Directory, IsComplete: true }
            && other.Name != source.Name
            && other.Log.HasSameEnd(source.Log))
        : [];

    // The hosts usually hold the newest timeline, and an install replaces its writes only if the backup can give them.
    private SourceFacts[] PassedOver(RecoveryRequest request, RecoveryPlan plan)
    {
        var newest = sources.Facts.Where(static one => one.Kind == SourceKind.Timeline).MaxBy(static one => one.Time);
        var needsProof = IsForInstall && request is { Choice: not null, IsEarlierState: false };
        return needsProof && newest is not null && plan.Chosen?.Log.Covers(newest.Log) == false ? [newest] : [];
    }

    private async Task ReplayAsync(RecoverySource source, CancellationToken cancellation)
    {
        progress.Say($"replaying {source.Facts.Name}");
        try
        {
            var applier = await source.ReplayAsync(NewStore, target, cancellation);
            var revisions = _hashed[source.Facts.Name] = RevisionsFor(source.Facts);
            source.Facts = source.Facts with
            {
                Keys = applier.Store.View.KeyCount,
                KeyHashes = KeyHashesOf(applier.Store.View, revisions),
                Access = AccessOf(applier),
                HasV2Data = applier.V2.State.Sum.Digest != V2State.Initial.Sum.Digest,
            };
            source.Members = applier.Members;
            _replayed = (source.Facts.Name, applier);
        }
        catch (Exception refusal) when (refusal is NotRestorableException or EtcdDataException)
        {
            var offer = refusal is NotRestorableException { LastRestorable: { } last }
                ? $"; for its last state before that, give --to-revision {last.Revision}"
                : "";
            source.Facts = source.Facts with { Unusable = refusal.Message + offer };
        }
    }

    // Each hash reads all keys, so two logs get none. A directory's revision is exact only after its own replay.
    private long[] RevisionsFor(SourceFacts source) =>
    [
        .. from other in sources.Facts
           let hasSnapshot = source.Kind == SourceKind.Snapshot || other.Kind == SourceKind.Snapshot
           where other.Name != source.Name && (hasSnapshot || other.Log.SharedWith(source.Log) is null)
           from revision in new[] { source.Revision, Math.Min(source.Revision, other.Revision) }
           select Math.Min(revision, target.Revision ?? revision),
    ];

    private StateImport NewStore()
    {
        _replayed = null;
        _scratch?.Dispose();
        _scratch = new ScratchStore(scratchParent, progress);
        return _scratch.Import;
    }
}
