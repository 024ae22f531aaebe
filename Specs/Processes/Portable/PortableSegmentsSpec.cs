using System.Buffers;
using System.Runtime.CompilerServices;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Microsoft.Extensions.Time.Testing;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace ActorEtcd.Specs.Processes.Portable;

/// <summary>Segment files on the portable path. On Linux, <see cref="SharingRules"/> refuses what Windows would.</summary>
public sealed class PortableSegmentsSpec : IDisposable
{
    private const int Bytes = 100_000;
    private const int Large = FileSegmentStorage.UnmappedSegmentsMax + 2;

    private readonly TempDir _dir = new();
    private readonly FakeTimeProvider _time = new();
    private readonly RegionSweeper _sweeper;
    private FileSegmentStorage? _storage;
    private ReadOnlyMemory<byte> _read;
    private bool _isFull;

    public PortableSegmentsSpec() => _sweeper = new RegionSweeper(_time, static () => { });

    private string Segments => Path.Combine(_dir.Path, "segments");

    private FileSegmentStorage Storage => _storage ??= new(Segments, Flush) { Files = PinnedDirectories.Portable, Sweeper = _sweeper };

    public void Dispose()
    {
        (_storage, _read) = (null, default);
        if (OperatingSystem.IsWindows())
        {
            Sweep();
        }

        _dir.Dispose();
    }

    [Fact]
    public void Large_store_is_read_from_its_files_once_its_manifest_is_durable()
    {
        var manifest = Storage.Flush(Write(Large));
        Assert.DoesNotContain(manifest.Segments, ReadsItsFile);

        Storage.Retain(manifest);
        Assert.All(manifest.Segments, info => Assert.True(ReadsItsFile(info)));
    }

    [Fact]
    public void Large_store_that_is_opened_keeps_only_a_few_segments_in_memory()
    {
        var manifest = Storage.Flush(Write(Large));

        _storage = null;
        Assert.All(manifest.Segments, info => Storage.Open(info, info.Length));

        Assert.Equal(Large - FileSegmentStorage.UnmappedSegmentsMax, manifest.Segments.Count(ReadsItsFile));
    }

    [Fact]
    public void Small_store_leaves_no_file_open_or_mapped()
    {
        var active = Storage.Create(2 * Bytes);
        Append(active, 9);
        var sealedOnes = Write(2);
        Storage.Retain(Storage.Flush(sealedOnes with { Segments = [.. sealedOnes.Segments, SegmentInfos.Of(active, 0)] }));

        PortableFiles.Rename(Segments, Segments + ".moved");

        Assert.Equal(3, Directory.GetFiles(Segments + ".moved").Length);
    }

    [Fact]
    public unsafe void Span_and_pin_from_before_the_mapping_keep_their_bytes()
    {
        var manifest = Storage.Flush(Write(Large));
        var span = Read(manifest.Segments[0]).Span;
        using MemoryHandle pin = Read(manifest.Segments[1]).Pin();

        Storage.Retain(manifest);
        Sweep();

        Assert.Equal(Bytes, span.Count((byte)1));
        Assert.Equal(Bytes, new ReadOnlySpan<byte>(pin.Pointer, Bytes).Count((byte)2));
    }

    [Fact]
    public void Deleted_segment_stays_readable_and_leaves_the_disk_after_its_last_reader()
    {
        WriteAndDeleteFirst();
        Assert.Equal(Large - 1, Directory.GetFiles(Segments, "*" + FileSegmentStorage.Extension).Length);

        Sweep();
        Assert.Equal(Bytes, CountRead(1));

        _read = default;
        Sweep();
        Assert.Equal(Large - 1, Directory.GetFiles(Segments).Length);
    }

    [Fact]
    public void Orphan_that_an_earlier_run_has_mapped_is_deleted()
    {
        var manifest = Storage.Flush(Write(Large));
        Storage.Retain(manifest);
        _read = Read(manifest.Segments[0]);

        _storage = null;
        Storage.DeleteOrphans(manifest with { Segments = [.. manifest.Segments.Skip(1)] });

        Assert.False(File.Exists(PathOf(manifest.Segments[0])));
        Assert.Equal(Bytes, CountRead(1));
    }

    [Fact]
    public void Mapped_segment_is_repaired_under_its_reader()
    {
        var manifest = Storage.Flush(Write(Large));
        Storage.Retain(manifest);
        var info = manifest.Segments[0];
        var intact = Storage.ReadDamaged(info)!;
        _read = Read(info);
        Overwrite(info, 0xFF);
        Assert.Throws<SegmentCorruptedException>(() => Storage.VerifyNext(0));

        Storage.Mend(info, intact);

        Assert.Equal(info.Id, Storage.VerifyNext(0)!.Id);
        Assert.Equal(Bytes, CountRead(1));
    }

    [Fact]
    public void Segment_whose_fsync_had_no_space_is_replaced_by_a_new_file()
    {
        var segment = Storage.Create(3 * Bytes);
        StoreManifest Current() => StoreManifest.Empty with { Segments = [SegmentInfos.Of(segment, 0)] };
        Append(segment, 1);
        Storage.Flush(Current());
        Append(segment, 2);
        _isFull = true;
        Assert.True(Assert.Throws<SegmentWriteException>(() => Storage.Flush(Current())).IsNoSpace);

        _isFull = false;
        var info = Storage.Flush(Current()).Segments[0];

        Assert.Equal(segment.Slice(0, info.Length).ToArray(), File.ReadAllBytes(PathOf(info)));
    }

    private static void Append(Segment segment, byte value)
    {
        segment.Reserve(Bytes).Fill(value);
        segment.Commit(Bytes, main: value);
    }

    /// <summary>Sealed segments, the first filled with ones, the second with twos, and so on.</summary>
    private StoreManifest Write(int count) => StoreManifest.Empty with
    {
        Segments =
        [
            .. Enumerable.Range(1, count).Select(number =>
            {
                var segment = Storage.Create(2 * Bytes);
                Append(segment, (byte)number);
                segment.Seal();
                return SegmentInfos.Of(segment, 0);
            }),
        ],
    };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void WriteAndDeleteFirst()
    {
        var manifest = Storage.Flush(Write(Large));
        Storage.Retain(manifest);
        Assert.True(Storage.TryGet(manifest.Segments[0].Id, out var first));
        _read = Read(manifest.Segments[0]);
        Storage.Drop(first);
        Storage.Retain(manifest with { Segments = [.. manifest.Segments.Skip(1)] });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int CountRead(byte value) => _read.Span.Count(value);

    private ReadOnlyMemory<byte> Read(SegmentInfo info) =>
        Storage.TryGet(info.Id, out var segment) ? segment.Slice(Segment.HeaderSize, Bytes) : throw new KeyNotFoundException();

    private bool ReadsItsFile(SegmentInfo info)
    {
        var original = Read(info).Span[^1];
        Overwrite(info, 0xFF);
        var seen = Read(info).Span[^1];
        Overwrite(info, original);
        return seen == 0xFF;
    }

    private void Overwrite(SegmentInfo info, byte last)
    {
        using var file = PinnedDirectories.Portable.Open(PathOf(info), FileMode.Open);
        RandomAccess.Write(file, [last], info.Length - 1);
    }

    private string PathOf(SegmentInfo info) => Path.Combine(Segments, FileSegmentStorage.NameOf(info.Id));

    private void Flush(SafeFileHandle file)
    {
        if (_isFull)
        {
            throw new IOException("No space left on device", hresult: 28);
        }
    }

    private void Sweep()
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        _time.Advance(TimeSpan.FromMinutes(2));
    }
}
