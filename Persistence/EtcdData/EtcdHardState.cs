using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>A member's durable Raft state (<c>raftpb.HardState</c>): term, vote and commit index.</summary>
internal sealed record EtcdHardState(long Term, MemberId Vote, long Commit)
{
    public static readonly EtcdHardState None = new(0, MemberId.None, 0);

    /// <exception cref="MalformedMessageException">The bytes are not a valid hard state.</exception>
    internal static EtcdHardState Parse(ReadOnlyMemory<byte> bytes)
    {
        var state = StrictParser.Parse<Protos.WalHardState>(bytes);
        return new EtcdHardState(state.Term, new MemberId(state.Vote), state.Commit);
    }
}
