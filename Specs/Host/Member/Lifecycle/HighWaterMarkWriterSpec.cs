using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Specs.Persistence.Journal;
using ActorEtcd.Store;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.MemoryMember;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>What the mark records, and what stands in for it on a full disk.</summary>
public sealed class HighWaterMarkWriterSpec : IDisposable
{
    private const int NoSpace = 28;

    private static readonly WalPosition Position = new(Files: 2, Records: 9, Crc: 7, ReservedBytes: 1024);

    private readonly MemoryFileSystem _files = new();
    private readonly MemberStart _start;
    private bool _isFull;

    public HighWaterMarkWriterSpec()
    {
        _start = Start(_files, ExampleCluster.New);
        _files.Before = operation =>
        {
            if (_isFull && operation.StartsWith("write", StringComparison.Ordinal))
            {
                throw new IOException("no space left on device", NoSpace);
            }
        };
    }

    private IHighWaterMark Writer => _start.Directory.HighWaterMark;

    private HighWaterMark Mark => _start.Directory.Metadata!.Mark!;

    private bool IsTruncated => _files.DurableCopy().Exists(PathOf(HighWaterMarkWriter.TruncatedName));

    private long ReservedBytes => HighWaterMarkWriter.WalOf(_start.Directory, Mark).ReservedBytes;

    public void Dispose() => _start.Dispose();

    [Theory]
    [InlineData("wal", true)]
    [InlineData("snap", true)]
    [InlineData("journal-of-the-application", false)]
    public void Mark_covers_only_the_members_wal_and_checkpoints(string folder, bool isCovered)
        => Assert.Equal(isCovered, Writer.Covers(PathOf(folder)));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Truncation_cancels_the_reserved_length_until_the_next_position_is_stored(bool isFull)
    {
        Writer.WalReached(Position);
        Assert.Equal(Position.ReservedBytes, ReservedBytes);

        _isFull = isFull;
        Writer.BeforeTruncate();
        Assert.Equal((0, isFull), (ReservedBytes, IsTruncated));
        Assert.DoesNotContain(PathOf(HighWaterMarkWriter.TruncatedName), _files.OpenFiles.Values);

        _isFull = true;
        Writer.WalReached(Position with { Files = 3 });
        Assert.Equal(0, ReservedBytes);

        _isFull = false;
        Writer.WalReached(Position with { Files = 3 });
        Assert.Equal((Position.ReservedBytes, false), (ReservedBytes, IsTruncated));
    }

    [Theory]
    [InlineData(true, 1, false)]
    [InlineData(true, 2, true)]
    [InlineData(false, 2, false)]
    public void Trim_is_recorded_only_if_it_takes_a_record_that_the_mark_calls_kept(
        bool isKept, long firstKept, bool isRecorded)
    {
        SetMark(Mark with { Wal = Position, IsKept = isKept });
        Writer.BeforeTrim(firstKept);
        Assert.Equal(isRecorded, IsTruncated);
    }

    [Fact]
    public void Directory_of_the_first_release_has_no_mark_to_cancel()
    {
        SetMark(null);
        _isFull = true;

        Writer.BeforeTruncate();
        Writer.BeforeTrim(firstKept: 1);

        Assert.False(IsTruncated);
    }

    [Fact]
    public void Mark_names_the_newest_checkpoint_of_the_log_with_its_last_content()
    {
        string newest = Path.GetFileName(WriteCheckpoint(_start, StoreManifest.Empty));
        string older = WriteCheckpoint(_start, StoreManifest.Empty, coveredEvents: 1);

        Writer.CheckpointSaved(PathOf($"snap/{newest}"), "first"u8);
        Writer.CheckpointSaved(PathOf($"snap/{newest}"), "written again"u8);
        Writer.CheckpointSaved(older, "older"u8);
        Writer.CheckpointSaved(PathOf("snap/snapshot-of-the-application"), "other"u8);

        Assert.Equal((newest, Crc32C.Compute("written again"u8)), (Mark.Checkpoint, Mark.CheckpointCrc));
    }

    private void SetMark(HighWaterMark? mark)
        => _start.Directory.UpdateMetadata(metadata => metadata with { Mark = mark });
}
