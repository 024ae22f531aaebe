using System.Buffers.Binary;
using System.Collections.Immutable;

namespace ActorEtcd.Log;

/// <summary>The first entry of a term that a log has known. The entries up to the next start have the same term.</summary>
/// <param name="Nonce">That of the leader's launch, from its no-op; 0 if it is unknown.</param>
internal readonly record struct TermStart(long Index, long Term, uint Nonce = 0);

/// <summary>
/// Where the latest terms of a log begin. Checkpoints keep it, so it identifies entries that are long gone. A quorum that has lost data uses
/// terms a second time, but with other nonces.
/// </summary>
/// <param name="Starts">In the order of the log.</param>
internal sealed record TermHistory(ImmutableArray<TermStart> Starts)
{
    public const int TermsMax = 256;

    /// <summary>The history of a log of which only this entry is known.</summary>
    public static TermHistory From(long index, long term) => new([new TermStart(index, term)]);

    /// <summary>The data of a leader's no-op.</summary>
    public static byte[] Encode(uint nonce)
    {
        var bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, nonce);
        return bytes;
    }

    public TermHistory After(LogEntry entry) => Starts is [.., var last] && last.Term == entry.Term
        ? this
        : new([.. Starts.TakeLast(TermsMax - 1), new TermStart(entry.Index, entry.Term, NonceOf(entry))]);

    public TermHistory Before(long index) => new(Starts.RemoveAll(start => start.Index >= index));

    /// <summary>The start of an entry's term; null if the history does not reach back to it.</summary>
    public TermStart? At(long index)
    {
        for (var at = Starts.Length - 1; at >= 0; at--)
        {
            if (Starts[at].Index <= index)
            {
                return Starts[at];
            }
        }

        return null;
    }

    /// <summary>Whether two logs that both have the index are known to have different terms there.</summary>
    public bool DiffersAt(long index, TermHistory other) => At(index) is { } own && other.At(index) is { } others && own.Term != others.Term;

    /// <summary>Whether another launch has led this term in this log.</summary>
    public bool HasOtherLeader(long term, uint nonce) => nonce != 0 && StartOf(term) is { Nonce: not 0 } own && own.Nonce != nonce;

    public TermStart? StartOf(long term)
    {
        var at = Starts.Length - 1;
        while (at >= 0 && Starts[at].Term > term)
        {
            at--;
        }

        return at >= 0 && Starts[at].Term == term ? Starts[at] : null;
    }

    private static uint NonceOf(LogEntry entry) =>
        entry.Kind == EntryKind.NoOp && BinaryPrimitives.TryReadUInt32LittleEndian(entry.Data.Span, out var nonce) ? nonce : 0;
}
