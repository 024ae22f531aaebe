using ActorEtcd.Log;

namespace ActorEtcd.Raft.Arbiter;

/// <summary>What a member knows about its pair and their arbiter. Single owner: the Raft state.</summary>
internal sealed class PairState(RaftSettings settings)
{
    public bool IsConfigured { get; } = settings.Arbiter is not null;

    /// <summary>See <see cref="PairRules.FollowLog"/>.</summary>
    public ArbiterEpoch Epoch { get; set; }

    /// <summary>The last configuration change that was unapplied when the epoch was determined, or 0.</summary>
    public long ChangeIndex { get; set; }

    /// <summary>Whether this member has claimed <see cref="Epoch"/>. A restart forgets that.</summary>
    public bool IsHolder { get; set; }

    /// <summary>The voters that count for a holder.</summary>
    public RaftConfiguration Alone { get; } = RaftConfiguration.OfVoters(settings.Id);

    /// <summary>The last epoch of each record that this launch has found in its log and has not deleted.</summary>
    public SortedDictionary<ulong, long> Named { get; } = [];

    public PeerMonitor Peer { get; } = new(settings);

    public EpochSchedule Schedule { get; } = new(settings);

    public ArbiterCalls Calls { get; } = new(settings);

    public ClaimEvidence Evidence { get; } = new(settings);

    /// <summary>The highest <see cref="ArbiterResponse.Restores"/> so far.</summary>
    public int Restores { get; set; }

    /// <summary>
    /// <see cref="Named"/> as of when this launch last noticed that the arbiter had gone back. The present record
    /// would not suffice, because a truncation can bring back an earlier one.
    /// </summary>
    public Dictionary<ulong, long> Doubted { get; set; } = [];

    /// <summary>The last result of a read or a swap. It steers calls and reports, and grants nothing.</summary>
    public (ulong Name, ArbiterRecord? Record) Sighting { get; set; }

    public bool HasRead => !Epoch.IsNone && Sighting.Name == Epoch.Record;

    /// <summary>The epoch's record as last seen; null if it is unread or missing.</summary>
    public ArbiterRecord? Record => HasRead ? Sighting.Record : null;

    public ArbiterReport Report => !IsConfigured ? ArbiterReport.NotConfigured
        : Calls.Failure is null && Record is { IsOpen: true } open && open.Epoch <= Epoch.Number ? ArbiterReport.Ready
        : ArbiterReport.Blocked;
}
