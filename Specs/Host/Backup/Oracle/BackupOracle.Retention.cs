using System.Collections.Concurrent;
using System.Text.Json;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Utl.Backup;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Retention must not make a loss worse, nor may a timeline that the cluster has left pass for its last.</summary>
internal sealed partial class BackupOracle
{
    private readonly ConcurrentQueue<string> _prunedLastBases = new();

    /// <summary>The runs that retention has ever marked as the end of a kept stretch.</summary>
    private readonly ConcurrentDictionary<string, bool> _keptRuns = new();

    private void NoteExpiry(string directory, string run, TimeSpan retention)
    {
        var others = rig.Target.Names(ObjectNames.Runs(directory)).Select(static name => ObjectNames.RunOf(name.Split('/')[2])!).Except(_prunedRuns.Keys.Append(run));
        if (WasCorrupted && IntactBase(directory, run) is { } deleted && !others.Any(PrecedesWindow)
            && !others.Any(other => IntactBase(directory, other)?.Point.Position == deleted.Point.Position)
            && !IsInReleasedStretch(directory, run))
        {
            _prunedLastBases.Enqueue(run);
        }

        bool PrecedesWindow(string other) => EndOfKeptStretchWith(other) is null
            && Now - IntactBase(directory, other)?.Point.Time + Clocks.Spread >= retention;
    }

    /// <summary>The last run of the cut-off stretch that a run lies in or branches from, if any.</summary>
    private string? EndOfKeptStretchWith(string run)
    {
        return _keptRuns.Keys.FirstOrDefault(end => IsCutOff(end) && Attached(end).Intersect(Attached(run)).Any());

        bool IsCutOff(string end)
            => _headers.Values.Any(next => next.Parent?.Run == end && _prunedRuns.ContainsKey(next.Run));

        IEnumerable<string> Attached(string last) => Lineage(last).TakeWhile(one => !_prunedRuns.ContainsKey(one));
    }

    /// <summary>A run, and then its ancestors.</summary>
    private IEnumerable<string> Lineage(string run)
    {
        for (var next = run; next is not null; next = _headers.GetValueOrDefault(next)?.Parent?.Run)
        {
            yield return next;
        }
    }

    public async Task CheckRetentionAsync()
    {
        Assert.True(_prunedLastBases.IsEmpty, $"retention has deleted the last intact base before its window: {_prunedLastBases.FirstOrDefault()}");
        var catalog = await BackupCatalog.ReadAsync(rig.Archive, default);
        foreach (var named in catalog.Timelines)
        {
            var attempt = new UndoAttempt(rig, named.Id);
            TimelineChoice.Of(attempt, catalog);
            var successors = catalog.Timelines.Where(other =>
                other.ClusterId == named.ClusterId && Present.Has(EndOf(other))
                && (other.End.Revision > named.End.Revision || (!Present.Has(EndOf(named)) && other.End.Time > named.End.Time)));
            Assert.True(successors.All(successor => attempt.Says(successor.Id)), $"the cluster has gone on after timeline {named.Id}, and the tools do not say so");
        }
    }

    private BaseManifest? IntactBase(string directory, string run) => Read(ObjectNames.OfRun(directory, run, ObjectNames.BaseSuffix)) is { } json
        && JsonSerializer.Deserialize(json, ArchiveJson.Default.BaseManifest) is { } manifest
        && manifest.AllPieces().All(piece => Read(ObjectNames.Pieces(directory) + piece) is not null) ? manifest : null;

    private byte[]? Read(string name)
    {
        try
        {
            return rig.Target.Objects.TryGetValue(name, out var stored) && !rig.Target.Cold.ContainsKey(name) ? ObjectCodec.Decode(name, [.. stored], rig.Key) : null;
        }
        catch (BackupBrokenException)
        {
            return null;
        }
    }
}
