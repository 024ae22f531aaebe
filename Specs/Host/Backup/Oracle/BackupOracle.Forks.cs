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

    /// <summary>The links that lead up to a gap across which another cluster has continued.</summary>
    private readonly ConcurrentQueue<RunLink> _linksBeforeJoins = new();

    /// <summary>Where the timeline with each branch's id has ended.</summary>
    private readonly Dictionary<string, BackupPosition> _branchEnds = [];

    /// <summary>Each clone's history, and the revision at which it was copied.</summary>
    private readonly List<(TrueHistory History, long Revision)> _clones = [];

    public TrueHistory AddClone()
    {
        Histories.Insert(0, new TrueHistory(Present.States));
        _clones.Add((Histories[0], Present.States[^1].Revision));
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

            // A clone that nothing tells from a restart applies its own retention to what it has inherited.
            _prunedRuns[run] = true;
            if (_uploads.Values.Any(upload => upload.Run == run && upload.Cluster != cluster))
            {
                WasCorrupted = WasDeleted = true;
            }
        }
        else if (name.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal))
        {
            var header = JsonSerializer.Deserialize(Content(), ArchiveJson.Default.RunHeader)!;
            _uploads[name] = (run, header.Start.Position, cluster);
            NoteLink(header);
            NoteAddition(header.Parent?.Run, cluster);
            var uploader = cluster.Members.Find(member => member.Self.Value == header.Member);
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

    private void NoteLink(RunHeader header)
    {
        _headers[header.Run] = header;
        var joinsAcrossGap = header.Parent?.Point is { } before && before.Index < header.Start.Index
            && !IsOneHistory([before.Position, header.Start.Position]);
        if (joinsAcrossGap)
        {
            Exempt(GapExemption);
            for (var link = header.Parent; link is not null; link = _headers.GetValueOrDefault(link.Run)?.Parent)
            {
                _linksBeforeJoins.Enqueue(link);
            }
        }
    }

    /// <summary>Once the cluster has begun to upload, the tools do not choose a history that it has left.</summary>
    public async Task CheckDefaultIsPresentAsync()
    {
        var chosen = Chosen(await BackupCatalog.ReadAsync(rig.Archive, default), null);
        var isAbandoned = chosen is not null && !Present.Has(chosen.End.Position);
        Assert.False(isAbandoned && !WasCorrupted, "the abandoned history passes for that of the rolled-back cluster");
    }

    private async Task CheckForksAsync()
    {
        Assert.True(_prunedInFork.IsEmpty, $"retention has deleted from a directory with two histories: {_prunedInFork.FirstOrDefault()}");
        if (Histories.Count == 1)
        {
            var timelines = await TimelinesAsync();
            if (!WasCorrupted && timelines.DistinctBy(static one => one.Directory).Count() < timelines.Length)
            {
                Exempt(ForkExemption);
            }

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
            var (end, directoryId) = (timeline.End.Position, ObjectNames.IdOf(timeline.Directory));
            var isOne = Histories.Exists(one => timeline.Slices.All(slice => Fits(one, timeline, slice.End.Position)));
            Assert.True(isOne, $"a timeline joins two histories in the archive {how}");
            Assert.True(Chosen(catalog, timeline.Id) == timeline, $"a timeline cannot be named in the archive {how}");
            if (Chosen(catalog, null) == timeline || Chosen(catalog, directoryId) == timeline)
            {
                Assert.True(
                    HasOneHistory(target, timeline.Directory, end),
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

    // Across a gap an uploader proves only the v3 keys, so the entries before may differ in anything else.
    private bool Fits(TrueHistory history, BackupTimeline timeline, BackupPosition position)
    {
        return history.Has(position) || (timeline.Slices.Any(IsLaterJoin) && history.HasKeysOf(position));

        bool IsLaterJoin(RunSlice slice) => slice.Break?.Kind == BackupProblemKind.Gap
            && position.Index <= slice.End.Index && PrecedesJoin(slice.Run.Run, slice.End.Position);
    }

    private bool PrecedesJoin(string run, BackupPosition position) =>
        _linksBeforeJoins.Any(link => link.Run == run && position.Index <= link.Point.Index);

    /// <summary>What a timeline must restore: before a gap, the states of the cluster that uploaded them.</summary>
    private TrueHistory HistoryOf(BackupTimeline timeline)
    {
        var history = HistoryWith(timeline.End.Position);
        foreach (var slice in timeline.Slices.Reverse().Where(slice => !history.Has(slice.End.Position)))
        {
            Assert.True(Fits(history, timeline, slice.End.Position), "a timeline joins histories with different keys");
            var end = (int)slice.End.Index;
            var before = HistoryWith(slice.End.Position).States.Take(end);
            history = new TrueHistory(before.Concat(history.States.Skip(end)));
        }

        return history;
    }

    private TrueHistory HistoryWith(BackupPosition position) => Histories.FindLast(history => history.Has(position))
        ?? throw new InvalidOperationException($"no cluster was at {position}");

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

    // The revision of the copy lasts until the clone's first put.
    private bool IsInherited(TrueState state) => _clones.Exists(clone => clone.Revision == state.Revision && clone.History.Has(state.Position));

    private bool IsOneHistory(BackupPosition[] positions) => Histories.Exists(history => positions.All(history.Has));

    private bool HasOneHistory(MemoryTarget target, string directory, BackupPosition? end = null)
    {
        var kept = _uploads.Where(upload => upload.Key.StartsWith(directory, StringComparison.Ordinal))
            .Where(upload => target.Objects.ContainsKey(upload.Key) && !_prunedRuns.ContainsKey(upload.Value.Run))
            .Select(static upload => upload.Value).ToArray();
        return Histories.Exists(history => (end is not { } last || history.Has(last)) && kept.All(upload =>
            history.Has(upload.Position)
            || (PrecedesJoin(upload.Run, upload.Position) && history.HasKeysOf(upload.Position))));
    }
}
