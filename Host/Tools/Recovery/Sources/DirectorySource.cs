using System.Security.Cryptography;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Salvage;
using ActorEtcd.Raft;
using ActorEtcd.Store;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>The data directory of a stopped member.</summary>
internal sealed class DirectorySource : RecoverySource
{
    private readonly SalvageSource _files;
    private readonly SegmentSalvage _segments;
    private readonly Action<string> _warn;

    /// <summary>Reads the log and verifies the segments, but builds no store.</summary>
    public DirectorySource(string name, SalvageSource files, RestoreTarget target, Action<string> warn)
        : base(new SourceFacts(name, SourceKind.Directory))
    {
        (_files, _segments, _warn) = (files, new SegmentSalvage(files), warn);
        var replay = LogSalvage.Best(files, _segments, warn);
        var (log, metadata) = (replay.Log, files.ReadMetadata());
        var store = log.Manifest?.Store ?? StoreManifest.Empty;
        var head = log.Manifest is { } manifest ? ReplicatedStateCodec.DecodeHead(manifest.State.Memory) : null;
        var self = new MemberId(metadata?.MemberId ?? 0);

        // Until its removal is committed, the other member of a pair may still continue alone.
        var group = GroupAt(log.CommitIndex) is { Epoch.IsNone: false } pair ? pair : GroupAt(long.MaxValue);
        var terms = log.Entries.Aggregate(
            log.Manifest?.Terms ?? TermHistory.From(log.BaseIndex, log.BaseTerm),
            static (known, entry) => known.After(entry));
        var (term, index) = replay.Last;
        var committed = group.IsSoleVoter(self) ? index : Math.Min(log.CommitIndex, index);

        // An emptied member that took itself for a founder is outdated too, but its log is no copy of anything.
        var isOlderCopy = files.IsOutdated && term > RaftLog.BootstrapTerm;
        var hasLostLog = files.WasRecovering && !isOlderCopy;
        Facts = Facts with
        {
            Log = new SourceLog(metadata?.ClusterId ?? 0, index == 0 ? null : terms, term, index, committed),
            Revision = store.Revision + log.Entries.Sum(RevisionsOf),
            Host = metadata?.Name ?? "",
            Time = files.WalFiles.Max(static file => (DateTimeOffset?)File.GetLastWriteTimeUtc(file)),
            Member = self,
            StateFrom = (self, index),
            Alarms = [.. AlarmsAfter(head, log.Entries)],
            Voters = group.Voters,
            Record = group.Epoch.Record,
            Origin = head?.Members.Origin,
            Damage = [.. store.AllSegments.Select(_segments.DefectOf).OfType<string>(), .. replay.Losses],
            HasLostEnd = !replay.Losses.IsEmpty || replay.LooksTorn || hasLostLog,
            IsTorn = replay is { LooksTorn: true, Losses.IsEmpty: true } && !hasLostLog,
            IsOutdated = isOlderCopy,
            Unusable = RefusalOfTime(target) is { } refusal && !MayBeStandby() ? refusal : null,
        };
        LastWriteIndex = files.HasOtherData || replay.LooksTorn ? null
            : replay.Losses.IsEmpty ? log.Entries.Reverse().Where(IsWrite).Select(IndexOf).FirstOrDefault(log.BaseIndex)
            : files.IsBlank ? 0
            : null;

        // Only a replay shows whether it still follows, and so has no writes of its own.
        bool MayBeStandby() => head?.Standby is not null || log.Entries.Any(one => CommandOf(one) is StandbyRequest);

        static long IndexOf(LogEntry entry) => entry.Index;

        RaftConfiguration GroupAt(long last) => log.Entries
            .Where(entry => entry.Kind == EntryKind.ConfigurationChange && entry.Index <= last)
            .Aggregate(log.Manifest?.Configuration ?? RaftConfiguration.Empty, ConfigurationTransition.Apply);
    }

    /// <summary>No later entry changes data. It is 0 without any data, and null if the log cannot tell.</summary>
    public long? LastWriteIndex { get; }

    /// <summary>Identifies the content of the files, whatever their damage.</summary>
    public string Hash() => Hash(_files, Facts.Member);

    public static string Hash(SalvageSource files, MemberId owner)
    {
        var ofFiles = files.DataFiles.SelectMany(static file => SHA256.HashData(SalvageSource.Read(file)));
        return $"{owner}/{Convert.ToHexString(SHA256.HashData(ofFiles.ToArray()))}";
    }

    public override Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation)
    {
        var salvage = new MemberSalvage(_files, newStore(), _warn, _segments)
        {
            IsCompared = true,
            IsOlderCopy = Facts.IsOutdated,
        };
        var applier = salvage.Run();
        Facts = Facts with
        {
            Revision = applier.Store.Revision,
            Hash = salvage.Losses is [] ? HashOf(applier) : null,
            Standby = salvage.Standby,
            Damage = [.. salvage.Losses],
            HasLostEnd = Facts.HasLostEnd || salvage.HasLostTail,
        };
        if (target.Revision is not { } revision || revision == applier.Store.Revision)
        {
            return RefusalOfTime(target) is { } refusal ? throw Lacks(refusal) : Task.FromResult(applier);
        }

        var earlier = new MemberSalvage(_files, newStore(), _warn, _segments);
        applier = earlier.RunTo(revision) ?? throw Lacks($"its checkpoints and log do not lead to {target}");
        Facts = Facts with { Damage = [.. earlier.Losses] };
        return Task.FromResult(applier);
    }

    // An alarm concerns other sources too, so it must be known even if this one is never replayed.
    private static HashSet<AlarmMember> AlarmsAfter(ReplicatedState? checkpoint, IEnumerable<LogEntry> entries)
    {
        HashSet<AlarmMember> alarms = [.. checkpoint?.Alarms ?? []];
        foreach (var (action, member, type) in entries.Select(CommandOf).OfType<AlarmRequest>())
        {
            if (action == AlarmAction.Activate)
            {
                alarms.Add(new(member, type));
            }
            else if (action == AlarmAction.Deactivate)
            {
                alarms.Remove(new(member, type));
            }
        }

        return alarms;
    }

    /// <summary>How far the entry can raise the revision.</summary>
    private static long RevisionsOf(LogEntry entry) =>
        entry.Kind == EntryKind.Command ? Math.Max(1, CommandCodec.BumpOf(entry.Data)) : 0;

    // Restarts, logins and health checks go through the log too, and a backup may not have them yet.
    private static bool IsWrite(LogEntry entry) => entry.Kind == EntryKind.Command
        && CommandOf(entry) is not LeaseCheckpointRequest and var command
        && (command is null or StandbyRequest || StandbyGuard.IsWrite(command));

    /// <summary>Null unless the entry is a command that this release can read.</summary>
    private static RaftCommand? CommandOf(LogEntry entry)
    {
        try
        {
            return entry.Kind == EntryKind.Command ? CommandCodec.Decode(entry.Data).Command : null;
        }
        catch (MalformedMessageException)
        {
            return null;
        }
    }
}
