namespace ActorEtcd.Raft.Arbiter;

/// <summary>
/// What the arbiter stores for a pair. A record never returns to an earlier value, so a compare-and-swap may compare
/// values, and one that arrives late does no harm.
/// </summary>
/// <param name="Epoch">The epoch's number; 0 while the record is closed.</param>
/// <param name="Holder">The member that may continue alone; none unless the record is held.</param>
internal sealed record ArbiterRecord(long Epoch, MemberId Holder)
{
    /// <summary>A new record grants nothing until both members have the entry that names it.</summary>
    public static readonly ArbiterRecord Closed = new(0, MemberId.None);

    public bool IsOpen => Epoch > 0 && Holder.IsNone;

    public bool Precedes(ArbiterRecord other) => Epoch == other.Epoch ? IsOpen && !other.IsOpen : Epoch < other.Epoch;

    /// <summary>Whether a member in that epoch has every committed entry, and so may claim the record.</summary>
    public bool Admits(MemberId member, long epoch) => Epoch <= epoch && (IsOpen || Holder == member);
}
