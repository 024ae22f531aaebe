using ActorEtcd.Raft;
using ActorEtcd.Raft.Health;

namespace ActorEtcd.Specs.Actors.Simulation.Raft;

/// <summary>Plants the bugs that concern a <see cref="FollowerReport"/>.</summary>
internal static class RaftSimGrayBugs
{
    public static PeerMessage Distort(RaftSimWorld world, PeerMessage message) => message is not PeerMessage.HeartbeatReply { Report: { } report } m
        ? message
        : world.Settings.Bug switch
        {
            RaftSimBug.ReportsIgnored => m with { Report = null },
            RaftSimBug.ReceivedCountsAsStored when report.Received > 0
                => new PeerMessage.AppendReply(m.From, m.To, m.Term, Accepted: true, report.Received, 0, 0) { Stamp = m.Stamp },
            RaftSimBug.DisksUncompared => m with { Report = report with { FlushTime = TimeSpan.Zero } },
            RaftSimBug.PriorityClaimedAtOnce => m with { Report = report with { Priority = world.Settings.ForMember(m.From, seed: 0).LeaderPriority } },
            _ => m,
        };
}
