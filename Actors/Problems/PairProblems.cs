namespace ActorEtcd.Problems;

/// <summary>Why two members with an arbiter would not survive the loss of one.</summary>
internal static class PairProblems
{
    private const string SameArbiter = "Give both members the same --arbiter";

    public static Problem HeldHere(string peer) => Problem.Brief(
        $"this member continues without {peer}, so new writes may be on one disk only",
        "Keep it running, and bring the other member back");

    public static Problem AwaitsHolder(string peer) => new(
        $"this member waits for {peer}, which has continued alone and may have newer writes",
        "Start or reconnect that member. Only if its data is lost for good, use `actor-etcd recover`");

    public static Problem HeldByPeer(string peer) => Problem.Brief(
        $"{peer} has continued alone, and has not readmitted this member yet", "Wait until it has caught up");

    public static Problem NotConfigured()
        => Problem.Brief("the pair uses an arbiter, but this member has no such setting", SameArbiter);

    public static Problem PeerNotConfigured(string peer)
        => Problem.Brief($"{peer} has no arbiter setting", SameArbiter);

    public static Problem ArbiterFails(string peer, string? reason) => Problem.Brief(
        $"this member cannot use the arbiter, so it needs {peer}: {reason}",
        "Check the arbiter, and stop neither member");

    public static Problem RecordMissing(string peer) => new(
        $"the arbiter has no current record of this pair, so this member needs {peer}",
        "If this lasts while both run, check that they have the same arbiter setting");

    public static Problem Outdated(string peer) => new(
        $"this member's log is older than the arbiter's record, so it needs {peer}",
        "Start or reconnect the other member. If a volume was remounted or `--data-dir` was changed, start both on "
            + "their newer directories. If only older copies are left, use `actor-etcd recover`");

    public static Problem NoLeader(string peer)
        => Problem.Brief($"this member has no leader, and waits for {peer}", "Start or reconnect the other member");

    public static Problem PeerNotReady(string peer)
        => Problem.Brief($"{peer} is not ready", "Read the log of that peer");

    public static Problem PeerReplaced(string peer) => new(
        $"the address of {peer} has responded, but not as this member's peer",
        "see the log. If the pair was restored or created anew, one of the two data directories is obsolete. Repair "
            + "or stop the wrong member, and restart the other if it still waits");

    public static Problem PeerBlocked(string peer)
        => new($"{peer} has not read an open record", "if this lasts, see that peer's log");

    public static Problem RecordNotOpen(string peer)
        => Problem.Brief($"the arbiter's record is not open yet, which needs {peer}", "Keep both members running");
}
