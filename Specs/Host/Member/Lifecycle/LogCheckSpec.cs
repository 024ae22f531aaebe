using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Log;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Persistence.Journal;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.ExampleCluster;
using static ActorEtcd.Specs.Host.Member.Lifecycle.MemoryMember;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Whether a WAL, its checkpoint and the mark fit together. The log begins with three entries.</summary>
public sealed class LogCheckSpec : IDisposable
{
    private readonly MemoryFileSystem _files = new();
    private readonly MemberStart _start;

    public LogCheckSpec() => _start = Start(_files, New);

    public void Dispose() => _start.Dispose();

    [Fact]
    public void Wal_is_missed_without_a_mark_that_says_that_there_was_none()
    {
        Assert.Equal(0, EntriesOf(_start));

        _start.Directory.UpdateMetadata(static metadata => metadata with { Mark = null });

        AssertCorrupt("its write-ahead log is not in");
    }

    [Fact]
    public void Wal_is_missed_beside_a_checkpoint()
    {
        WriteCheckpoint(_start, StoreManifest.Empty);
        AssertCorrupt("its write-ahead log is not in");
    }

    [Fact]
    public void Wal_whose_deleted_events_no_checkpoint_covers_is_corrupt()
    {
        WriteLog(_start, _start.Entries);
        WriteDeletion(_start, _start.Self, deletedTo: 2);
        AssertCorrupt("covers log events up to 2 is missing");
    }

    [Fact]
    public void Wal_that_ends_before_its_checkpoint_is_corrupt()
    {
        WriteLog(_start, _start.Entries.Take(2));
        WriteCheckpoint(_start, StoreManifest.Empty);
        AssertCorrupt("ends at event 2");
    }

    [Fact]
    public void Wal_with_only_a_deletion_reaches_its_checkpoint()
    {
        WriteDeletion(_start, _start.Self, deletedTo: 3);
        WriteCheckpoint(_start, StoreManifest.Empty);
        Assert.Equal(0, EntriesOf(_start));
    }

    [Fact]
    public void Wal_with_a_gap_is_corrupt()
    {
        WriteLog(_start, [_start.Entries[0], _start.Entries[2]]);
        AssertCorrupt("does not continue the checkpoint");
    }

    [Fact]
    public void Entries_count_from_the_checkpoint_and_only_if_they_are_the_members()
    {
        WriteLog(_start, [.. _start.Entries, NoOp(4)]);
        WriteCheckpoint(_start, StoreManifest.Empty);
        WriteLog(_start, [NoOp(5)], owner: B.Id);
        WriteDeletion(_start, B.Id, deletedTo: 5);

        Assert.Equal(1, EntriesOf(_start));
    }

    [Fact]
    public void Marked_checkpoint_that_is_missing_or_replaced_is_corruption()
    {
        WriteLog(_start, _start.Entries);
        string path = WriteCheckpoint(_start, StoreManifest.Empty);
        _start.Directory.HighWaterMark.CheckpointSaved(path, "another content"u8);
        AssertCorrupt("was replaced with another one");

        _files.Delete(path);
        AssertCorrupt($"{Path.GetFileName(path)} is missing");
    }

    [Fact]
    public void Wal_on_a_disk_needs_no_folder_of_checkpoints()
    {
        using var directory = new TempDir();
        using MemberStart start = Start(DiskFileSystem.Instance, New with { DataDirectory = directory.Path });
        WriteLog(start, start.Entries);
        Directory.Delete(start.Directory.SnapPath);

        Assert.Equal(3, EntriesOf(start));
    }

    private static LogEntry NoOp(long index) => new(index, 1, EntryKind.NoOp, default);

    private static long EntriesOf(MemberStart start)
        => new LogCheck(start.Directory, start.Directory.Metadata!).Run().Entries;

    private void AssertCorrupt(string reason) => Assert.Contains(
        reason, Assert.Throws<DataDirCorruptedException>(() => EntriesOf(_start)).Reason, StringComparison.Ordinal);
}
