using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>An entry of etcd's Raft log (<c>raftpb.Entry</c>).</summary>
internal sealed record EtcdLogEntry(EtcdEntryType Type, long Term, long Index, ReadOnlyMemory<byte> Data)
{
    /// <exception cref="MalformedMessageException">The bytes are not a valid entry.</exception>
    internal static EtcdLogEntry Parse(ReadOnlyMemory<byte> bytes)
    {
        var read = StrictParser.Parse<Protos.WalEntry>(bytes);
        return read is { Index: > 0, Term: > 0, Type: >= 0 and <= (int)EtcdEntryType.ConfChangeV2 }
            ? new EtcdLogEntry((EtcdEntryType)read.Type, read.Term, read.Index, read.Data.Memory)
            : throw new MalformedMessageException(
                $"invalid entry: type {read.Type}, index {read.Index}, term {read.Term}");
    }
}
