using ActorEtcd.Persistence.Serialization;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>An Akka.Remote message and its optional <see cref="PeerBulk"/> payload.</summary>
internal readonly record struct PeerFrame(Memory<byte> Head, ReadOnlyMemory<byte> Bulk)
{
    public int Length => Head.Length + Bulk.Length;

    /// <summary>Whether it is sent ahead of ordinary frames.</summary>
    public bool IsUrgent { get; init; }

    /// <summary>Whether it is urgent for as long as that leaves room for heartbeats.</summary>
    public bool IsRenewal { get; init; }

    /// <summary>Whether it counts in the metric of failed sends.</summary>
    public bool IsRaft { get; init; }

    /// <summary>Whether it holds forwarded proposals; see <see cref="UnsentForwards"/>.</summary>
    public bool IsForward { get; init; }

    /// <summary>Fills the output with the frame's bytes, starting at the offset.</summary>
    public void CopyTo(int from, Span<byte> output)
    {
        var inHead = Math.Clamp(Head.Length - from, 0, output.Length);
        if (inHead > 0)
        {
            Head.Span.Slice(from, inHead).CopyTo(output);
        }

        if (inHead < output.Length)
        {
            Bulk.Span.Slice(from + inHead - Head.Length, output.Length - inHead).CopyTo(output[inHead..]);
        }
    }
}
