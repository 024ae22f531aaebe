namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// Followers send each other no Raft messages. Probes let every member record every other's incarnation, and collect the
/// reports for the <see cref="StartupGuard"/>. They stop once the guard is over and every peer has confirmed the incarnation.
/// </summary>
internal static class Probing
{
    public static void Send(RaftState s, List<RaftEffect> fx)
    {
        if (s.Incarnations is not { } known || s.Recovery is not null)
        {
            return;
        }

        foreach (var peer in s.Configuration.Members)
        {
            if (peer != s.Id && (s.StartupGuard is not null || known.SeenBy.GetValueOrDefault(peer) != known.Table.Own))
            {
                Ask(s, peer, fx);
                ArmTimer(s, fx);
            }
        }
    }

    public static void OnProbe(RaftState s, PeerMessage.Probe probe, List<RaftEffect> fx)
    {
        s.StartupGuard?.Report(probe, s.Now);
        if (s.Incarnations is { } known)
        {
            known.ReportedLastIndex[probe.From] = probe.LastIndex;
        }

        if (probe.IsResponse)
        {
            s.Health.Detour.OnResponse(s, probe.From);
        }
        else
        {
            Respond(s, probe.From, fx);
        }
    }

    public static void Ask(RaftState s, MemberId peer, List<RaftEffect> fx) =>
        fx.Add(new RaftEffect.Send(ProbeFor(s, peer, isResponse: false)));

    public static void Respond(RaftState s, MemberId peer, List<RaftEffect> fx) =>
        fx.Add(new RaftEffect.Send(ProbeFor(s, peer, isResponse: true)));

    private static void ArmTimer(RaftState s, List<RaftEffect> fx)
    {
        if (!s.IsProbeTimerArmed)
        {
            s.IsProbeTimerArmed = true;
            fx.Add(new RaftEffect.ArmProbeTimer(s.StartupGuard is null ? s.Settings.ElectionTimeout : 2 * s.Settings.HeartbeatInterval));
        }
    }

    // A member that cannot campaign reports an empty log, so that no peer waits for it to win.
    private static PeerMessage.Probe ProbeFor(RaftState s, MemberId peer, bool isResponse) =>
        s.Recovery is null && (s.Configuration.IsVoter(s.Id) || Membership.HasUnappliedChange(s))
            ? new PeerMessage.Probe(s.Id, peer, s.Log.LastIndex, s.Log.LastTerm, isResponse)
            : new PeerMessage.Probe(s.Id, peer, LastIndex: 0, LastTerm: 0, isResponse);
}
