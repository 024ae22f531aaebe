using System.Buffers;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

public sealed class ReadAheadSpec
{
    private const int MiB = 1 << 20;

    [Fact]
    public void Scan_prefetches_every_byte_once_and_before_it_gets_there()
    {
        var ahead = new ReadAhead();
        foreach (var segment in new[] { new RecordingSegment((5 * MiB) + 7), new RecordingSegment(3 * MiB) })
        {
            for (var offset = 0; offset < segment.Length; offset += 5000)
            {
                ahead.MoveTo(segment, offset);
                Assert.InRange(segment.Prefetched.Sum(static part => part.Length), Math.Min(offset + (MiB / 2), segment.Length), offset + (2 * MiB));
            }

            Assert.Equal(segment.Length, segment.Prefetched.Aggregate(0, static (end, part) => part.Offset == end ? end + part.Length : -1));
        }
    }

    [Fact]
    public void Scan_that_skips_ahead_does_not_prefetch_the_gap()
    {
        var (ahead, segment) = (new ReadAhead(), new RecordingSegment(16 * MiB));

        ahead.MoveTo(segment, 0);
        ahead.MoveTo(segment, 10 * MiB);

        Assert.Equal([(0, MiB), (10 * MiB, MiB)], segment.Prefetched);
    }

    private sealed class RecordingSegment : Segment
    {
        public RecordingSegment(int length)
            : base(id: 1, length) => Begin(length);

        public List<(int Offset, int Length)> Prefetched { get; } = [];

        public override Span<byte> GetSpan() => throw new NotSupportedException();

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        internal override void Prefetch(int offset, int length) => Prefetched.Add((offset, length));
    }
}
