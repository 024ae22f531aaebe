using System.Buffers.Binary;
using ActorEtcd.Wire;

namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// Identifies one launch of a member on one data directory. Peers remember the latest that they saw, so a member that starts from an
/// empty directory or from an older copy presents an incarnation that does not follow it.
/// </summary>
/// <param name="DirectoryId">Random, drawn when the data directory was created; 0 for a directory created by release 0.1.</param>
/// <param name="Recoveries">Completed log recoveries. A recovered member supersedes all its earlier directories and launches.</param>
/// <param name="Starts">Launches from this directory that a peer has accepted; 0 during a recovery that began with an empty log.</param>
/// <param name="Nonce">Random for each such launch. Distinguishes two launches that started from copies of the same directory.</param>
internal readonly record struct Incarnation(ulong DirectoryId, uint Recoveries, uint Starts, uint Nonce)
{
    /// <summary>The encoded size: the four fields in order, little endian.</summary>
    public const int Size = 20;

    /// <summary>Whether this is <paramref name="earlier"/> itself, or a later launch that can have all of its data.</summary>
    public bool Follows(Incarnation earlier) => Recoveries == earlier.Recoveries
        ? this == earlier || (DirectoryId == earlier.DirectoryId && Starts > earlier.Starts)
        : Recoveries > earlier.Recoveries;

    /// <exception cref="MalformedMessageException">There are too few bytes.</exception>
    public static Incarnation Read(ReadOnlySpan<byte> bytes) => bytes.Length < Size
        ? throw new MalformedMessageException($"an incarnation has {Size} bytes, not {bytes.Length}")
        : new Incarnation(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[12..]),
            BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]));

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, DirectoryId);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[8..], Recoveries);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[12..], Starts);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[16..], Nonce);
    }
}

/// <summary>The incarnations that travel with a Raft message.</summary>
/// <param name="Sender">The sender's own; null during its log recovery, when it makes no claim about its data.</param>
/// <param name="Receiver">The latest incarnation of the receiver that the sender has seen.</param>
internal sealed record IncarnationStamp(Incarnation? Sender, Incarnation? Receiver)
{
    /// <summary>That of <see cref="Sender"/>.</summary>
    public Lineage Lineage { get; init; }

    /// <summary>The sender's, unless it is empty or matched.</summary>
    public LogSummary? Log { get; init; }

    /// <summary>Sent in place of the summary: the term in which the sender has matched the receiver's log, with its nonce.</summary>
    public (long Term, uint Nonce)? Matched { get; init; }
}
