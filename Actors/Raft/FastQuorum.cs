namespace ActorEtcd.Raft;

/// <summary>
/// Sends a read round only to the fastest voters that make up a quorum, since extra messages would delay their responses. A voter that
/// misses a round counts as slow until its next response.
/// </summary>
internal static class FastQuorum
{
    public static void Ask(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        while (!s.Configuration.IsQuorum((s.Id, leading), IsAsked))
        {
            if (Find(s, leading) is not { } fastest)
            {
                AskRest(s, leading, fx);
                return;
            }

            Heartbeats.Send(s, leading, fastest, fx);
        }

        fx.Add(RaftEffect.AwaitRound.Instance);
    }

    /// <summary>Sends an overdue round to the remaining voters.</summary>
    public static void OnTimeout(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        if (!leading.Reads.IsRoundOut)
        {
            return;
        }

        if (s.Now - leading.Reads.BegunAt < s.Settings.FastQuorumTimeout)
        {
            fx.Add(RaftEffect.AwaitRound.Instance);
            return;
        }

        foreach (var progress in leading.Members)
        {
            if (progress.AcknowledgedRound < progress.SentRound)
            {
                progress.RoundTrip = TimeSpan.MaxValue;
            }
        }

        AskRest(s, leading, fx);
    }

    private static bool IsAsked((MemberId Id, Leadership Leading) leader, MemberId voter)
        => voter == leader.Id || leader.Leading.Find(voter)?.SentRound >= leader.Leading.Reads.Current;

    private static void AskRest(RaftState s, Leadership leading, List<RaftEffect> fx)
    {
        foreach (var progress in leading.Members)
        {
            if (progress.Id != s.Id && progress.SentRound < leading.Reads.Current)
            {
                Heartbeats.Send(s, leading, progress, fx);
            }
        }
    }

    private static Progress? Find(RaftState s, Leadership leading)
    {
        Progress? fastest = null;
        foreach (var progress in leading.Members)
        {
            var isNearer = progress.RoundTrip < (fastest?.RoundTrip ?? TimeSpan.MaxValue);
            if (isNearer && progress.Id != s.Id && progress.SentRound < leading.Reads.Current
                && s.Now - progress.HeardAt < 2 * s.Settings.HeartbeatInterval && s.Configuration.IsVoter(progress.Id))
            {
                fastest = progress;
            }
        }

        return fastest;
    }
}
