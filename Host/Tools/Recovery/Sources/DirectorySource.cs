using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Persistence.Salvage;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>The data directory of a stopped member.</summary>
internal sealed class DirectorySource : RecoverySource
{
    private readonly SalvageSource _files;
    private readonly SegmentSalvage _segments;
    private readonly Action<string> _warn;
    private readonly CheckpointManifest? _checkpoint;

    /// <summary>Reads the log and verifies the segments, but builds no store.</summary>
    public DirectorySource(string name, SalvageSource files, RestoreTarget target, Action<string> warn)
        : base(new SourceFacts(name, SourceKind.Directory))
    {
        (_files, _segments, _warn) = (files, new SegmentSalvage(files), warn);
        var replay = LogSalvage.Best(files, _segments, warn);
        var (log, metadata) = (replay.Log, files.ReadMetadata());
        _checkpoint = log.Manifest;
        var store = log.Manifest?.Store ?? StoreManifest.Empty;
        var self = new MemberId(metadata?.MemberId ?? 0);
        var group = log.Entries
            .Where(static entry => entry.Kind == EntryKind.ConfigurationChange)
            .Aggregate(log.Manifest?.Configuration ?? RaftConfiguration.Empty, ConfigurationTransition.Apply);
        var terms = log.Entries.Aggregate(
            log.Manifest?.Terms ?? TermHistory.From(log.BaseIndex, log.BaseTerm),
            static (known, entry) => known.After(entry));
        var (term, index) = replay.Last;
        var committed = group.IsSoleVoter(self) ? index : Math.Min(log.CommitIndex, index);
        Facts = Facts with
        {
            Log = new SourceLog(metadata?.ClusterId ?? 0, index == 0 ? null : terms, term, index, committed),
            Revision = store.Revision + log.Entries.Count(static entry => entry.Kind == EntryKind.Command),
            Host = metadata?.Name ?? "",
            Time = files.WalFiles.Max(static file => (DateTimeOffset?)File.GetLastWriteTimeUtc(file)),
            Member = self,
            Voters = group.Voters,
            Damage = [.. store.AllSegments.Select(_segments.DefectOf).OfType<string>(), .. replay.Losses],
            HasLostEnd = !replay.Losses.IsEmpty || files.WasRecovering,
            Unusable = RefusalOfTime(target),
        };
        LastWriteIndex = log.Entries
            .Where(static entry => entry.Kind == EntryKind.Command)
            .Select(static entry => entry.Index)
            .LastOrDefault(log.BaseIndex);

        // A checkpoint can end with the no-ops of elections.
        while (terms.At(LastWriteIndex) is { Nonce: not 0 } start && start.Index == LastWriteIndex)
        {
            LastWriteIndex--;
        }
    }

    /// <summary>No later entry of the log is a command.</summary>
    public long LastWriteIndex { get; }

    /// <summary>The users and roles before the entries of the log.</summary>
    public AuthState AuthAtCheckpoint()
        => _checkpoint is null ? AuthState.Initial : ReplicatedStateCodec.DecodeHead(_checkpoint.State.Memory).Auth;

    public override Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation)
    {
        var salvage = new MemberSalvage(_files, newStore(), _warn, _segments) { IsCompared = true };
        var applier = salvage.Run();
        Facts = Facts with
        {
            Revision = applier.Store.Revision,
            IsStandby = salvage.WasStandby,
            Damage = [.. salvage.Losses],
            HasLostEnd = salvage.HasLostTail,
        };
        if (target.Revision is not { } revision || revision == applier.Store.Revision)
        {
            return Task.FromResult(applier);
        }

        var earlier = new MemberSalvage(_files, newStore(), _warn, _segments);
        applier = earlier.RunTo(revision) ?? throw Lacks($"its checkpoints and log do not lead to {target}");
        Facts = Facts with { Damage = [.. earlier.Losses] };
        return Task.FromResult(applier);
    }
}
