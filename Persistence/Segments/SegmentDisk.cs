using ActorEtcd.Persistence.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>The file operations of a segment.</summary>
/// <param name="Flush">A checked <c>fdatasync</c>.</param>
internal readonly record struct SegmentDisk(PinnedDirectories Files, Action<SafeFileHandle> Flush, RegionSweeper Sweeper)
{
    public SegmentSummaries? Summaries { get; init; }

    /// <inheritdoc cref="FileSegmentStorage.NewMemory"/>
    public Func<int, SegmentMemory>? NewMemory { get; init; }

    /// <summary>Writable memory for the segment that has this path.</summary>
    public SegmentMemory Allocate(string path, int capacity) =>
        NewMemory is not null ? NewMemory(capacity)
        : Files.IsPortable ? new PortableMemory(capacity, Path.GetDirectoryName(path)!, Sweeper)
        : MappedRegion.Allocate(capacity, Sweeper);

    /// <summary>The beginning of a file, to read.</summary>
    /// <param name="mayCopy">On the portable path, read the file instead of mapping it.</param>
    public SegmentMemory Load(string path, SafeFileHandle file, int length, bool mayCopy)
    {
        if (!Files.IsPortable && NewMemory is null)
        {
            return MappedRegion.OfFile(file, length, Sweeper);
        }

        mayCopy &= Files.IsPortable;
        var memory = Allocate(path, mayCopy ? length : 0);
        if (mayCopy)
        {
            FileBytes.ReadExactly(file, memory.Span);
        }
        else
        {
            memory.BecomeFile(file, length);
        }

        return memory;
    }
}
