using System.Buffers;
using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// Takes each entry from the backup feed of the first member that applies it, and replays them all at the end. The
/// uploader needs the thread pool, so it is left to the backup's own oracle.
/// </summary>
internal sealed class SimBackup(SimWorld world)
{
    private static readonly RangeRequest AllKeys = new() { Key = new byte[1], RangeEnd = new byte[1] };

    private readonly Dictionary<SimMember, BackupFeed> _feeds = [];
    private readonly ArrayBufferWriter<byte> _archive = new();
    private BackupPoint _end;

    /// <summary>Nothing in a run depends on the feed's times.</summary>
    public BackupFeed? NewFeed(SimMember member)
        => world.Settings.Has(SimFeatures.Backup) ? _feeds[member] = new(TimeProvider.System, 1 << 18) : null;

    public void Collect(SimMember member)
    {
        if (_feeds.TryGetValue(member, out BackupFeed? feed) && feed.Last.Index > _end.Index)
        {
            world.Check(
                _end.Index == 0 || feed.HasPassed(_end.Position),
                $"member {member.Number + 1} cannot continue the backup after entry {_end.Index}");
            _end = feed.Read(_end, long.MaxValue, int.MaxValue, _archive) ?? _end;
        }

        // As the uploader does, which does not run here.
        feed?.Release(_end.Index);
        feed?.Trim(before: DateTimeOffset.MaxValue, keepBytes: long.MaxValue);
    }

    public void CheckReplay()
    {
        if (_feeds.Count == 0 || world.IsOver)
        {
            return;
        }

        var applier = new Applier(
            static leases => new MvccStore(new MemorySegmentStorage(), leases, new() { SegmentCapacity = 4096 }),
            new ReplicatedState(MemberTable.Of(world.Initial.ClusterId, []), [], []),
            RaftConfiguration.Empty,
            static _ => false);
        ReadOnlyMemory<byte> rest = _archive.WrittenMemory;
        for (long index = 1; !rest.IsEmpty; index++, rest = rest[BackupRecord.LengthOf(rest.Span)..])
        {
            BackupPosition archived = BackupRecord.PointOf(rest.Span, index).Position;
            applier.Apply(BackupRecord.EntryOf(rest, archived));
            world.Check(BackupPositions.Of(applier, index, archived.Term) == archived, $"a replay differs at {index}");
            RangeResult keys = applier.Publish(index, archived.Term).View.Range(AllKeys);
            world.History.ReadCompleted(0, keys, isSerializable: true, "replay");
        }

        world.Check(_end.Revision == world.History.Revision, $"the backup ends at revision {_end.Revision}");
        world.Count(SimFault.BackupReplayed);
    }
}
