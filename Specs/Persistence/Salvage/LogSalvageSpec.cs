using ActorEtcd.Log;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Salvage;
using ActorEtcd.Specs.Persistence.Journal;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Salvage;

/// <summary>A follower's WAL: a checkpoint at entry 5, and entry 6 of term 1, which is not known to be committed.</summary>
public sealed class LogSalvageSpec : IDisposable
{
    private readonly TempDir _dir = new();
    private readonly WalSalvage _wal;

    public LogSalvageSpec()
    {
        var manifest = new CheckpointManifest(5, 1, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        var log = new SeedLog(1, new MemberId(1), new LogSnapshot(manifest, 1, MemberId.None, 5), [new LogEntry(6, 1, EntryKind.NoOp, default)]);
        File.WriteAllBytes(Path.Combine(_dir.Path, SeedLog.WalName), log.Wal.Span);
        _wal = new WalSalvage(new SalvageSource(_dir.Path, _dir.Path), metadata: null, persistenceId: null, static defect => Assert.Fail(defect));
    }

    [Theory]
    [InlineData(0, 7, 2, 7, null)]
    [InlineData(1, 7, 1, 7, null)]
    [InlineData(1, 6, 2, 6, null)]
    [InlineData(1, 7, 2, 7, "may have replaced log entries 6 to 6")]
    [InlineData(1, 9, 1, 6, "log entries 7 to 8 are missing")]
    public void Unreadable_record_is_a_loss_unless_the_next_entry_proves_it_harmless(int unreadable, long index, long term, long lastIndex, string? loss)
    {
        var append = new LogEvent.EntriesAppended(index - 1, [new LogEntry(index, term, EntryKind.NoOp, default)], CommitIndex: 5);
        _wal.Events.Add((_wal.LastSequenceNr + unreadable + 1, append));
        var replay = LogReplay.From(null, 0, _wal);
        Assert.Equal((term, lastIndex), replay.Last);
        Assert.Equal(loss is null ? 0 : 1, replay.Losses.Length);
        Assert.All(replay.Losses, text => Assert.Contains(loss!, text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(1, 2, true)]
    [InlineData(2, 2, false)]
    [InlineData(2, 3, false)]
    public void Deletion_at_the_end_is_a_defect_only_if_it_is_another_members(ulong member, long highest, bool isIntact)
    {
        AppendDeletion(member, highest);

        var wal = new WalSalvage(new SalvageSource(_dir.Path, _dir.Path), null, null, Assert.Fail);

        Assert.Equal((3, isIntact), (wal.LastSequenceNr, wal.TailDefect is null));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Deletion_after_a_corrupt_event_does_not_hide_the_loss(long highest)
    {
        var path = Path.Combine(_dir.Path, SeedLog.WalName);
        var inLastEvent = File.ReadAllBytes(path).AsSpan().LastIndexOfAnyExcept((byte)0) - WalFrame.Alignment;
        AppendDeletion(member: 1, highest);
        var bytes = File.ReadAllBytes(path);
        bytes[inLastEvent] ^= 1;
        File.WriteAllBytes(path, bytes);

        var wal = new WalSalvage(new SalvageSource(_dir.Path, _dir.Path), null, null, static _ => { });

        Assert.Equal(2, wal.Events[^1].SequenceNr);
        Assert.Contains("corrupt", Assert.Single(LogReplay.From(null, 0, wal).Losses), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "", "other", true)]
    [InlineData(false, "", "other", false)]
    [InlineData(true, "a checkpoint that is not the newest", "other", false)]
    [InlineData(true, "", HighWaterMarkWriter.TruncatedName, false)]
    public void Wal_that_begins_after_a_kept_mark_is_another_one(
        bool isKept, string markedCheckpoint, string emptyFile, bool isForeign)
    {
        File.WriteAllBytes(Path.Combine(_dir.Path, emptyFile), []);
        File.Move(Path.Combine(_dir.Path, SeedLog.WalName), Path.Combine(_dir.Path, WalSegment.FileName(1, 9)));
        var mark = new HighWaterMark(new(Files: 2, Records: 8, 0, 0), markedCheckpoint, 0, 0) { IsKept = isKept };
        var metadata = new DataDirMetadata(1, 1, "m1") { Mark = mark };

        var wal = new WalSalvage(new SalvageSource(_dir.Path, _dir.Path), metadata, null, static _ => { });

        Assert.Equal((isForeign, isForeign), (wal.Events.Count == 0, wal.TailDefect is not null));
    }

    [Fact]
    public void Record_with_zeros_that_ends_early_is_a_torn_write_only_if_the_file_has_its_reserved_length()
    {
        var manifest = new CheckpointManifest(5, 1, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        var entry = new LogEntry(6, 1, EntryKind.Command, new byte[200]);
        var whole = new SeedLog(1, new MemberId(1), new LogSnapshot(manifest, 1, MemberId.None, 5), [entry]).Wal;
        var mark = HighWaterMark.Zero with { Wal = new(Files: 1, Records: 0, Crc: 0, ReservedBytes: whole.Length) };
        var metadata = new DataDirMetadata(1, 1, "m1") { Mark = mark };
        var written = whole.Span.LastIndexOfAnyExcept((byte)0);

        Assert.DoesNotContain(Enumerable.Range(0, written), length => DefectOf(whole.Span[..length]) is null);
        Assert.Null(DefectOf([.. whole.Span[..(written - 100)], .. new byte[whole.Length - written + 100]]));
        Assert.Null(DefectOf(whole.Span[..(written + 100)]));

        // An interrupted copy can lack the metadata too.
        metadata = null;
        Assert.DoesNotContain(Enumerable.Range(0, written), length => DefectOf(whole.Span[..length]) is null);

        string? DefectOf(ReadOnlySpan<byte> content)
        {
            File.WriteAllBytes(Path.Combine(_dir.Path, SeedLog.WalName), content);
            return new WalSalvage(new SalvageSource(_dir.Path, _dir.Path), metadata, null, static _ => { }).TailDefect;
        }
    }

    [Fact]
    public void Record_with_zeros_is_never_dropped_unnoticed_wherever_it_is_changed_or_cut()
    {
        var manifest = new CheckpointManifest(5, 1, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty);
        var entry = new LogEntry(6, 1, EntryKind.Command, new byte[1100]);
        var whole = new SeedLog(1, new MemberId(1), new LogSnapshot(manifest, 1, MemberId.None, 5), [entry]).Wal;
        for (var offset = 0; offset < whole.Span.LastIndexOfAnyExcept((byte)0); offset++)
        {
            var changed = whole.Span.ToArray();
            changed[offset] ^= 4;
            Assert.True(IsKeptOrNoticed(changed), $"a changed bit at {offset}");
            Assert.True(IsKeptOrNoticed(whole.Span[..offset]), $"a cut at {offset}");
        }

        bool IsKeptOrNoticed(ReadOnlySpan<byte> content)
        {
            File.WriteAllBytes(Path.Combine(_dir.Path, SeedLog.WalName), content);
            var wal = new WalSalvage(new(_dir.Path, _dir.Path), new DataDirMetadata(1, 1, "m1"), null, static _ => { });
            return LogReplay.From(null, 0, wal) is { Last.Index: 6 } or { LooksTorn: true } or { Losses: [_, ..] };
        }
    }

    public void Dispose() => _dir.Dispose();

    private void AppendDeletion(ulong member, long highest)
    {
        var options = new WalOptions { Directory = _dir.Path, ClusterId = 1, MemberId = 1, SegmentBytes = 8192 };
        using var writer = WalHarness.Open(options);
        var pending = new PendingFlush(WalThreads.Instance);
        var append = writer.BeginAppend();
        var owner = LogActor.PersistenceIdOf(new MemberId(member));
        WalEventCodec.WriteDeletion(ref append, new WalDeletion(owner, DeletedTo: 1, highest));
        append.Commit(pending);
        append.Dispose();
        WalHarness.Finish(pending.Task, "the deletion to be durable");
    }
}
