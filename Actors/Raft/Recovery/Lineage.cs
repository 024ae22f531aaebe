using System.Buffers.Binary;

namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// The launches that led to an <see cref="Incarnation"/>. An older copy can count past the launch that it lacks, by restarting among peers
/// that never saw that launch. The count alone would then take it for a successor.
/// </summary>
/// <param name="Nonces">The low 16 bits of each earlier launch's nonce, the latest lowest; 0 where it is unknown.</param>
internal readonly record struct Lineage(UInt128 Nonces)
{
    /// <summary>The encoded size, little endian.</summary>
    public const int Size = 16;

    private const int NonceBits = 16;
    private const int LaunchesMax = Size * 8 / NonceBits;

    /// <summary>Unknown if there are too few bytes, as from a release before 0.3.0.</summary>
    public static Lineage Read(ReadOnlySpan<byte> bytes) => bytes.Length < Size ? default : new(BinaryPrimitives.ReadUInt128LittleEndian(bytes));

    /// <summary>The lineage of the launch after <paramref name="own"/>, whose lineage this is.</summary>
    public Lineage After(Incarnation own) => new((Nonces << NonceBits) | unchecked((ushort)own.Nonce));

    /// <summary>Whether <paramref name="own"/>, whose lineage this is, is known not to continue <paramref name="earlier"/>.</summary>
    public bool Excludes(Incarnation own, Incarnation earlier)
    {
        var distance = (long)own.Starts - earlier.Starts;
        var nonce = own.Recoveries == earlier.Recoveries && distance is > 0 and <= LaunchesMax ? unchecked((ushort)(Nonces >> ((int)(distance - 1) * NonceBits))) : 0;
        return !own.Follows(earlier) || (nonce != 0 && nonce != unchecked((ushort)earlier.Nonce));
    }

    public void Write(Span<byte> bytes) => BinaryPrimitives.WriteUInt128LittleEndian(bytes, Nonces);
}
