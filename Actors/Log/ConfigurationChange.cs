namespace ActorEtcd.Log;

/// <summary>
/// The content of an entry of kind <see cref="EntryKind.ConfigurationChange"/>: a change to one member.
/// <paramref name="Context"/> is the member list's own payload, opaque to Raft.
/// </summary>
internal sealed record ConfigurationChange(ConfigurationChangeKind Kind, MemberId Member, Bytes Context)
{
    /// <summary>The id of the client request; 0 if there is none.</summary>
    public ulong RequestId { get; init; }

    /// <summary>
    /// The <see cref="Fingerprint"/> of the voters that the change was checked against; 0 if it was not checked. A leader with other
    /// voters refuses it. Applying an entry ignores it.
    /// </summary>
    public ulong CheckedVoters { get; init; }

    /// <summary>For <see cref="ConfigurationChangeKind.SetEpoch"/>.</summary>
    public ArbiterEpoch Epoch { get; init; }

    /// <summary>Never 0, and the same on every member.</summary>
    public static ulong Fingerprint(IEnumerable<MemberId> voters) =>
        voters.Order().Aggregate(0UL, static (hash, voter) => (ulong.RotateLeft(hash, 23) ^ voter.Value) * 0x9E3779B97F4A7C15) | (1UL << 63);
}

/// <summary>The kind of change. The numbers are written to disk, and the first four are etcd's.</summary>
internal enum ConfigurationChangeKind
{
    AddVoter = 0,
    RemoveMember = 1,
    UpdateMember = 2,
    AddLearner = 3,

    /// <summary>Begins an <see cref="ArbiterEpoch"/>, or drops the arbiter. The member is the leader.</summary>
    SetEpoch = 4,
}
