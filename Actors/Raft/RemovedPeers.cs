namespace ActorEtcd.Raft;

/// <summary>
/// Which messages of a removed member still count. A leader that has removed itself may owe refusals and a commit hint,
/// and transfers its leadership. Anything else could disturb the members that remain.
/// </summary>
internal static class RemovedPeers
{
    /// <returns>What to receive in place of the message; null if it is dropped.</returns>
    public static PeerMessage? Admit(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        var isResponse = message
            is PeerMessage.ForwardedProposalsRefused or PeerMessage.ReadIndexDenied or PeerMessage.EntryCommitted;
        var isTransfer = message is PeerMessage.TimeoutNow && message.Term == s.Term;
        if (!isResponse && !isTransfer)
        {
            fx.Add(new RaftEffect.RemovedPeerIgnored(message.From));
            return null;
        }

        // After --force-new-cluster on an older copy, removed members remember a later incarnation.
        return message with { Stamp = null };
    }
}
