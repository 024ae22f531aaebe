using ActorEtcd.Apply;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Members;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>A timeline of a continuous backup. Only its replay downloads data.</summary>
internal sealed class TimelineSource(
    string name, string url, BackupArchive archive, BackupTimeline timeline, RestoreProgress progress)
    : RecoverySource(Describe(name, url, timeline))
{
    public override async Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation)
    {
        List<string> damage = [];
        var wantsLatest = target == RestoreTarget.Latest;
        StandbyState? standby = null;
        while (true)
        {
            long? start = null;
            var replay = new BackupReplay(archive, timeline, newStore(), progress)
            {
                Visit = state =>
                {
                    start ??= state.Point.Index;
                    standby = state.Applier.Standby;
                },
            };
            try
            {
                var (applier, point) = await replay.RestoreAsync(target, cancellation);
                var baseRun = timeline.Slices.Last(slice => slice.HasBase && slice.Run.Start.Index == start).Run;
                var isAtEnd = point.Index == timeline.End.Index;
                Facts = Facts with
                {
                    Voters = isAtEnd ? applier.Configuration.Voters : [],
                    StateFrom = (new MemberId(baseRun.Member), baseRun.Start.Index),
                    Alarms = [.. applier.Alarms],
                    Hash = isAtEnd ? HashOf(applier) : null,
                    Record = applier.Configuration.Epoch.Record,
                    Standby = standby,
                    Damage = damage.Count == 0 ? [] : [.. damage, $"writes after revision {point.Revision} are lost"],
                };
                return applier;
            }
            catch (NotRestorableException broken)
                when (wantsLatest && broken.LastRestorable is { } last && last.Index != target.Index)
            {
                damage.Add(broken.Message);
                target = new RestoreTarget(Index: last.Index);
            }
        }
    }

    private static SourceFacts Describe(string name, string url, BackupTimeline timeline)
    {
        var end = timeline.End;
        return new SourceFacts(name, SourceKind.Timeline)
        {
            Log = new SourceLog(timeline.ClusterId, timeline.Terms, end.Position.Term, end.Index, end.Index),
            Revision = end.Revision,
            Host = timeline.Host,
            Time = end.Time,
            FirstIndex = timeline.Slices[0].Run.Start.Index,
            ArchiveDirectory = $"{url}/{timeline.Directory}",
            Addresses = [.. timeline.Addresses.Select(static address => address.Url)],
            Origin = timeline.Slices.Select(static slice => slice.Run.Origin).OfType<ClusterOrigin>().LastOrDefault(),
            Incident = timeline.Incident switch
            {
                { Kind: IncidentKind.Copied } copy => $"it began with data of {copy.Other}, at other addresses",
                { Kind: IncidentKind.Reverted } back => $"it began without the last entries of {back.Other}",
                _ => null,
            },
            HasLostEnd = timeline.Slices[^1].Break is not null,
        };
    }
}
