using System.Collections.Immutable;
using ActorEtcd.Log;

namespace ActorEtcd.Raft;

/// <summary>
/// Splits proposals. Those that were queued during an election arrive together, and may exceed the size of a peer
/// message.
/// </summary>
internal static class ProposalBatches
{
    /// <summary>The batch that begins at <paramref name="first"/>. Only its last payload may reach the bound.</summary>
    public static ImmutableArray<ReadOnlyMemory<byte>> From(
        int first, ImmutableArray<ReadOnlyMemory<byte>> payloads, long bytesMax)
    {
        var (end, bytes) = (first, 0L);
        do
        {
            bytes += payloads[end++].Length + LogEntry.OverheadBytes;
        }
        while (bytes < bytesMax && end < payloads.Length);

        return payloads.Slice(first, end - first);
    }
}
