using System.Collections.Concurrent;
using System.Text.Json;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Utl.Backup;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>While a directory has a header or a log object of each of two histories, readable or not, neither may pass for the only one.</summary>
internal sealed partial class BackupOracle
{
    private const int ForkLosses = 12;

    /// <summary>The headers and log objects as they were uploaded, each with its last position.</summary>
    private readonly ConcurrentDictionary<string, (string Run, BackupPosition Position, BackupRig Cluster)> _uploads = new();
    private readonly ConcurrentDictionary<string, bool> _prunedRuns = new();
    private readonly ConcurrentQueue<string> _prunedInFork = new();

    private readonly ConcurrentDictionary<string, RunHeader> _headers = new();

    /// <summary>The history of the cluster that began each run.</summary>
    private readonly ConcurrentDictionary<string, TrueHistory> _authors = new();

    /// <summary>Where the timeline with each branch's id has ended.</summary>
    private readonly Dictionary<string, TrueState> _branchEnds = [];

    /// <summary>Each clone's history.</summary>
    private readonly Dictionary<BackupRig, TrueHistory> _clones = [];

    public TrueHistory AddClone(BackupRig clone)
    {
        Histories.Insert(0, new TrueHistory(Present.States));
        _clones[clone] = Histories[0];
        return Histories[0];
    }

    public void NoteUpload(string name, BackupRig cluster)
    {
        var parts = name.Split('/');
        var run = ObjectNames.RunOf(parts[2])!;
        if (name.EndsWith(ObjectNames.PrunedSuffix, StringComparison.Ordinal))
        {
            if (!HasOneHistory(rig.Target, parts[0]))
            {
                _prunedInFork.Enqueue(name);
            }

            NoteExpiry(parts[0], run, cluster.Retention);
            _prunedRuns[run] = true;
        }
        else if (name.EndsWith(ObjectNames.KeptSuffix, StringComparison.Ordinal))
        {
            _keptRuns[run] = true;
            count(cluster == rig ? "stretches kept by the cluster" : "stretches kept by a clone");
        }
        else if (name.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal))
        {
            var header = JsonSerializer.Deserialize(Content(), ArchiveJson.Default.RunHeader)!;
            _uploads[name] = (run, header.Start.Position, cluster);
            _headers[run] = header;
            _authors[run] = cluster == rig ? Present : _clones[cluster];
            NoteAddition(header.Parent?.Run, cluster);
            var uploader = cluster.Members.Find(member => member.Self.Value == header.Member);
            if (uploader is not null && uploader.Leadership.Leader != uploader.Self)
            {
                _followerRuns[run] = header.Start.Index;
            }

            if (uploader?.Belief is { } belief && belief.Leader != uploader.Self)
            {
                _cutOffRuns[run] = header.Start.Index;
            }
        }
        else if (ObjectNames.RangeOf(parts[^1]) is var (first, last))
        {
            NoteAddition(run, cluster);
            _uploads[name] = (run, LogObject.Decode(new LogFile(name, first, last, 0, false), Content()).Entries[^1].Point.Position, cluster);
        }

        byte[] Content() => ObjectCodec.Decode(name, [.. rig.Target.Objects[name]], rig.Key);
    }

    /// <summary>Once the cluster has begun to upload, the tools do not choose a history that it has left.</summary>
    public async Task CheckDefaultIsPresentAsync()
    {
        var chosen = Chosen(await BackupCatalog.ReadAsync(rig.Archive, default), null);
        var isAbandoned = chosen is not null && !Present.Has(EndOf(chosen));
        Assert.False(isAbandoned && !WasCorrupted, "the abandoned history passes for that of the rolled-back cluster");
    }

    /// <summary>Both the archive and the metric report a rollback to this index.</summary>
    public async Task CheckRollbackIsReportedAsync(long index)
    {
        var begun = (await TimelinesAsync()).Where(one => Present.Has(EndOf(one)) && one.End.Index > index);
        var isReported = begun.Any(static one => one.Incident?.Kind == IncidentKind.Reverted)
            && rig.Members.Exists(static member => member is { Uploader: not null, Status.HasIncident: true });
        Assert.True(isReported || WasCorrupted, "the rollback is not reported");
    }

    private bool HasCause(BackupIncident? incident) => incident?.Kind switch
    {
        null => true,
        IncidentKind.Reverted => Histories.Count > 1,
        IncidentKind.Vanished => WasDeleted,
        _ => false,
    };

    private async Task CheckForksAsync()
    {
        Assert.True(_prunedInFork.IsEmpty, $"retention has deleted from a directory with two histories: {_prunedInFork.FirstOrDefault()}");
        Assert.All(_headers.Values, header => Assert.True(HasCause(header.Incident), $"false {header.Incident}"));
        if (Histories.Count == 1)
        {
            CheckFalseForks(await TimelinesAsync());
            return;
        }

        await CheckNamesAsync(rig.Target, "as it is");
        var directories = rig.Target.NamesInUploadOrder("").GroupBy(static name => name.Split('/')[0]);
        foreach (var directory in directories.Where(directory => !HasOneHistory(rig.Target, directory.Key)))
        {
            count("directories with a fork");
            for (var round = 0; round < ForkLosses; round++)
            {
                await CheckForkWithLossAsync([.. directory.Where(static name => !name.Contains("/segments/", StringComparison.Ordinal))]);
            }
        }
    }

    // On a copy, the oldest objects expire, and so does a share of one cluster's headers, of its log, or of both.
    private Task CheckForkWithLossAsync(string[] names)
    {
        var known = Array.FindAll(names, _uploads.ContainsKey);
        var (cluster, kind, share) = (_uploads[known[random.Next(known.Length)]].Cluster, random.GetItems([".run", "/log/", ""], 1)[0], 1 << random.Next(4));
        var lost = names.Take(random.Next(2) * random.Next(names.Length))
            .Union(known.Where(name => _uploads[name].Cluster == cluster && name.Contains(kind, StringComparison.Ordinal) && random.Next(share) == 0)).ToList();
        var (copy, isCold) = (CopyOf(names), random.Next(2) == 0);
        lost.ForEach(isCold ? name => copy.Cold[name] = true : copy.Remove);
        return CheckNamesAsync(copy, $"with {lost.Count} of {names.Length} objects {(isCold ? "cold" : "deleted")}");
    }

    private async Task CheckNamesAsync(MemoryTarget target, string how)
    {
        var catalog = await BackupCatalog.ReadAsync(new BackupArchive(target, rig.Key), default);
        foreach (var timeline in catalog.Timelines)
        {
            var (end, directoryId) = (EndOf(timeline), ObjectNames.IdOf(timeline.Directory));
            var isOne = IsOneHistory([.. timeline.Slices.Select(EndOf)]);
            Assert.True(isOne, $"a timeline joins two histories in the archive {how}");
            Assert.True(Chosen(catalog, timeline.Id) == timeline, $"a timeline cannot be named in the archive {how}");
            if (Chosen(catalog, null) == timeline || Chosen(catalog, directoryId) == timeline)
            {
                Assert.True(
                    HasOneHistory(target, timeline.Directory, end) || HasOnlyRestOfKeptStretch(target, timeline),
                    $"one of two histories passes for the directory's in the archive {how}");
            }

            if (timeline.Id != directoryId)
            {
                var earlier = _branchEnds.GetValueOrDefault(timeline.Id, end);
                Assert.True(IsOneHistory([earlier, end]), $"a branch's id has passed to another history in the archive {how}");
                _branchEnds[timeline.Id] = earlier.Index > end.Index ? earlier : end;
            }
        }
    }

    private TrueState EndOf(RunSlice slice) => _authors[slice.Run.Run][slice.End.Index];

    private TrueState EndOf(BackupTimeline timeline) => _authors[timeline.Slices[^1].Run.Run][timeline.End.Index];

    private TrueHistory HistoryOf(BackupTimeline timeline) => Histories.Last(history => history.Has(EndOf(timeline)));

    private BackupTimeline? Chosen(BackupCatalog catalog, string? name)
    {
        try
        {
            return TimelineChoice.Of(new UndoAttempt(rig, name), catalog);
        }
        catch (CtlException)
        {
            return null;
        }
    }

    private bool IsOneHistory(TrueState[] states) => Histories.Exists(history => states.All(history.Has));

    private bool HasOneHistory(MemoryTarget target, string directory, TrueState? end = null)
    {
        var kept = UploadsIn(target, directory).ToArray();
        return Histories.Exists(history => (end is null || history.Has(end))
            && kept.All(upload => history.Has(_authors[upload.Run][upload.Index])));
    }

    private IEnumerable<(string Run, long Index)> UploadsIn(MemoryTarget target, string directory) => _uploads
        .Where(upload => upload.Key.StartsWith(directory, StringComparison.Ordinal))
        .Where(upload => target.Objects.ContainsKey(upload.Key) && !_prunedRuns.ContainsKey(upload.Value.Run))
        .Select(static upload => (upload.Value.Run, upload.Value.Position.Index));
}
