using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Host.Tools.Restore;

/// <summary>Writes a timeline with the uploader's own parts, object by object as a spec dictates. Each log entry takes one second.</summary>
internal sealed class ScriptedBackup : IBackupSource, IDisposable
{
    public static readonly DateTimeOffset Start = new(2024, 5, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly string _url;
    private readonly BackupContext _context;
    private readonly RunWriter _runs;

    public ScriptedBackup(string directory, string? keyFile = null)
    {
        _url = directory;
        _context = new BackupContext(BackupArchive.Open(directory, keyFile), this, new BackupStatus(TimeProvider.System), TimeSpan.FromDays(1), static (_, _) => { });
        _context.NoteLeadership();
        _runs = new RunWriter(_context, AppliedStore.Term);
        Feed.Begin(BackupPositions.Of(Source.Applier, 0, 0));
        Hashes[1] = Source.Store.View.HashKv(0);
    }

    public AppliedStore Source { get; } = new();

    /// <summary>The hash of the last state with each revision.</summary>
    public Dictionary<long, KvHash> Hashes { get; } = [];

    public string Timeline => _runs.Timeline;

    public BackupFeed Feed { get; } = new(TimeProvider.System, 64L << 20);

    public ulong ClusterId => 7;

    public MemberId Self => new(1);

    public int Rank => 0;

    public IReadOnlyList<MemberAddress> Addresses { get; init; } = [];

    public (MemberId Leader, long Term) Leadership => (Self, Feed.Last.Position.Term);

    public bool IsForced => false;

    public int FeatureLevel => 1;

    public long StoreBytes => 0;

    private BackupPoint Now => Feed.Last with { Time = Start.AddSeconds(Source.Index) };

    /// <summary>A put for each of these revisions, over a few keys.</summary>
    public static RaftCommand[] Puts(params int[] revisions) => [.. revisions.Select(static revision => AppliedStore.Put($"key{revision % 3}", $"value{revision}"))];

    /// <summary>Applies the commands without uploading them. A checkpoint after that leaves a gap.</summary>
    public void Apply(params RaftCommand[] commands)
    {
        foreach (var command in commands)
        {
            var entry = Source.EntryOf(command);
            Source.Apply(entry);
            BackupPositions.Feed(Feed, Source.Applier, entry, Start.AddSeconds(entry.Index), hasChanged: true, TimeSpan.Zero);
            var view = Source.Applier.Publish(entry.Index, entry.Term).View;
            Hashes[view.Revision] = view.HashKv(0);
        }
    }

    /// <summary>Applies the commands and uploads them as one object. Returns its file.</summary>
    public async Task<string> UploadAsync(params RaftCommand[] commands)
    {
        Apply(commands);
        await _runs.AppendAsync(Source.Index, CancellationToken.None);
        return Path.Combine(_url, _runs.LastObject!);
    }

    /// <summary>Uploads a checkpoint. Returns the files of its header, of its manifest, and of its first piece if it has a segment.</summary>
    /// <param name="falsify">Changes the store's manifest.</param>
    public async Task<(string Header, string Manifest, string? Piece)> CheckpointAsync(Func<StoreManifest, StoreManifest>? falsify = null)
    {
        var captured = await CaptureAsync(CancellationToken.None);
        captured = captured with { Manifest = captured.Manifest with { Store = falsify?.Invoke(captured.Manifest.Store) ?? captured.Manifest.Store } };
        await _runs.OpenAsync(Now, plansBase: true, CancellationToken.None);
        var manifest = await new BaseUpload(_context, _runs.Directory, captured, new()).RunAsync(_runs.Head!, CancellationToken.None);
        _runs.NoteBase();
        var run = Path.Combine(_url, ObjectNames.OfRun(_runs.Directory, _runs.Head!.Run, ""));
        var piece = manifest.Segments is [[var first, ..], ..] ? Path.Combine(_url, ObjectNames.Pieces(_runs.Directory), first) : null;
        return (run + ObjectNames.HeaderSuffix, run + ObjectNames.BaseSuffix, piece);
    }

    /// <summary>Marks the end, as a member does when it stops.</summary>
    public Task CloseAsync() => _runs.CloseAsync(CancellationToken.None);

    /// <summary>Everything is older than the retention, so only what the newest state needs stays.</summary>
    public Task PruneAsync() => new RetentionPass(_context, _runs.Directory).RunAsync(_runs.Head!, _runs.Base!, CancellationToken.None);

    public Task<CapturedBase> CaptureAsync(CancellationToken cancellation)
        => Task.FromResult(CapturedBase.Of(Source.Applier, Source.Index, Feed.Last.Position.Term));

    public Task CatchUpAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task CommitEmptyAsync(CancellationToken cancellation) => throw new NotSupportedException();

    public bool MustRelease(Segment segment) => false;

    public void ReportCorruption(Segment segment) => throw new InvalidOperationException($"segment {segment.Id} is corrupt");

    public void Dispose() => _context.Archive.Dispose();
}
