using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Runtime.Launching;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Plants the configured bug by altering the messages that the product's actors receive.</summary>
internal static class SimPlant
{
    /// <summary>The replacement messages, or null to deliver the original.</summary>
    public static IReadOnlyList<object>? Change(SimMember member, string actor, object message, IActorRef? sender) =>
        member.World.Settings.Bug switch
        {
            SimBug.TruncationBelowCommit when message is PeerMessage.AppendEntries m => CutOff(member, m),
            SimBug.StaleReadIndex => RespondAgain(member, message, sender),
            SimBug.ReadWithoutRound => RespondAtOnce(member, message, sender),
            SimBug.LeaseExpiredByDeposed => TakeFenceAway(message),
            SimBug.LeaseRestarted when message is LeasesChanged m =>
                [m with { Changes = m.Changes.RemoveAll(static change => change is LeaseChange.Checkpointed) }],
            SimBug.LeaseCheckpointKept when message is LeasesChanged m =>
                [m with { Changes = m.Changes.RemoveAll(IsClearing) }],
            SimBug.RetriedEarly when message is TermEnded m => [m with { Term = m.Term - 1 }],
            SimBug.CallerForgotten when message is Submit { Command: { Caller: not null } command } =>
                [new Submit(new PendingCommand(command.RequestId, command.Payload))],
            SimBug.CheckOutlivesList when message is ProposeConfigurationChange m =>
                [m with { Change = ConfigurationChangeCodec.Encode(ConfigurationChangeCodec.Decode(m.Change) with { CheckedVoters = 0 }) }],
            SimBug.UnstoredAnnounced when message is PeerMessage.CommitNotice m =>
                [m with { DurableIndex = long.MaxValue }],
            SimBug.WatchBatchSplit => Split(message),
            SimBug.WokenTwice when message is Wake => [message, message],
            SimBug.MailboxFlooded when message is EventsApplied =>
                [message, .. Enumerable.Repeat(ExpireCache.Instance, SimMessageQueue.MessagesMax)],
            SimBug.WatchEventLost => message is EventsApplied m && member.World.Random.Next(20) == 0
                ? [m with { Changes = [.. m.Changes.Select(static change => change with { Key = "~" })] }]
                : null,
            SimBug.AppliedTwice when message is TakeCheckpoint m => NameOlderIndex(member, m),
            SimBug.RenewalForgotten => RespondOnly(member, message),
            SimBug.AlarmForgotten or SimBug.AuthRevisionIgnored or SimBug.V2ClockOfMember when message is ApplyCommitted m =>
                [m with { Entries = [.. m.Entries.Select(entry => Misread(member, entry))] }],
            SimBug.ClosedBeforeTransfer when message is LaunchActor.Drain m => [m with { TransfersLeadership = false }],
            SimBug.NodeStoppedBeforeDrain => Move(message, LaunchStage.StoppingNode, before: LaunchStage.Draining),
            SimBug.BackupStoppedBeforeDrain
                => Move(message, LaunchStage.StoppingBackupAndStandby, before: LaunchStage.Draining),
            SimBug.ReleasedBeforeJournal => StopJournalLast(message),
            _ => null,
        };

    /// <summary>The settings that the member runs with. The checks go by its own.</summary>
    public static EtcdSettings Settings(SimMember member) => member.World.Settings.Bug switch
    {
        SimBug.WindowIgnored or SimBug.WalReadWhole => member.NodeSettings with
        {
            Raft = member.NodeSettings.Raft with { WindowBytes = member.World.Settings.HeapBytes * 3 / 2 },
        },
        _ => member.NodeSettings,
    };

    /// <summary>The facts by which the member decides to serve.</summary>
    public static ServingFacts Serving(SimMember member, ServingFacts facts) => member.World.Settings.Bug switch
    {
        SimBug.ServedDuringReplay when !facts.IsReplayed && member.Known.Find(member.Id) is { Name.Length: > 0 } =>
            facts with { IsReplayed = true, WasPublished = true },
        SimBug.ServedBeforeOwnTail when !facts.IsReplayed && member.Raft is { } s && s.Log.AppliedIndex >= s.Log.CommitIndex =>
            facts with { IsReplayed = true, WasPublished = member.Node!.Serving.IsNameApplied() },
        SimBug.ServedAfterTimer when member.World.Now - member.StartedAt > 2 * SimMember.ElectionTimeout => facts with { IsPublished = true },
        SimBug.ServedDuringRecovery => facts with { HasLostData = false },
        _ => facts,
    };

    /// <summary>Called after each turn of the member with the role and term before it.</summary>
    public static void AfterStep(SimMember member, RaftState s, RaftRole before, long termBefore)
    {
        switch (member.World.Settings.Bug)
        {
            case SimBug.VoteForgotten
                when s.Term == termBefore && s.Role == RaftRole.Follower && before is RaftRole.Candidate or RaftRole.Leader:
                s.Vote = MemberId.None;
                s.Leader = MemberId.None;
                break;
            case SimBug.ReadIgnoresAnnouncements when s.Leading is not null:
                s.Leading.Announced = 0;
                break;
            case SimBug.RevokeAnnounced when s.Leading is not null:
                s.Leading.LastControlIndex = 0;
                break;
            case SimBug.OlderTermCommitted when s.Leading is { } leading:
                long reached = Quorum.Reached(s.Configuration, leading, static (l, id) => l.Find(id)?.Match ?? 0);
                if (reached > s.Log.CommitIndex && reached <= s.Log.LastIndex)
                {
                    List<RaftEffect> effects = [];
                    Committing.CommitTo(s, reached, effects);
                    foreach (RaftEffect.Apply apply in effects.OfType<RaftEffect.Apply>())
                    {
                        member.World.Invariants.Committed(member, new ApplyCommitted(apply.Entries, apply.CommitIndex));
                    }
                }

                break;
            default:
                break;
        }
    }

    private static object[]? Move(object message, LaunchStage stage, LaunchStage before)
    {
        if (message is not StopPlan plan)
        {
            return null;
        }

        ImmutableArray<LaunchStage> others = plan.Stages.Remove(stage);
        return [plan with { Stages = others.Insert(others.IndexOf(before), stage) }];
    }

    private static object[]? StopJournalLast(object message) => message is StopPlan plan
        ? [plan with { Stages = plan.Stages.Remove(LaunchStage.StoppingJournal).Add(LaunchStage.StoppingJournal) }]
        : null;

    private static object[]? CutOff(SimMember member, PeerMessage.AppendEntries m)
    {
        if (member.Raft is not { Role: RaftRole.Follower } s || s.Term != m.Term || !s.Persist.IsIdle
            || m.Entries.IsEmpty || !s.Log.Matches(m.PrevIndex, m.PrevTerm) || !s.Log.Matches(m.Entries[^1].Index, m.Entries[^1].Term))
        {
            return null;
        }

        long last = Math.Max(m.Entries[^1].Index, s.Log.CommitIndex);
        if (last < s.Log.LastIndex && last > s.Log.DroppedIndex)
        {
            s.Log.TruncateFrom(last + 1);
            member.Tell("log", new PersistEntries(0, last - 1, [s.Log[last]], 0));
        }

        return null;
    }

    private static object[]? RespondAgain(SimMember member, object message, IActorRef? sender)
    {
        if (message is ReadIndexReady ready)
        {
            member.LastReadIndex = ready.Index;
        }

        if (message is not ReadIndex read || member.LastReadIndex == 0 || member.World.Random.Next(2) == 0)
        {
            return null;
        }

        sender!.Tell(new ReadIndexReady(read.RequestId, member.LastReadIndex), ActorRefs.NoSender);
        return [];
    }

    private static object[]? RespondAtOnce(SimMember member, object message, IActorRef? sender)
    {
        if (message is not ReadIndex read || member.Raft is not { Role: RaftRole.Leader } s)
        {
            return null;
        }

        sender!.Tell(new ReadIndexReady(read.RequestId, s.Log.CommitIndex), ActorRefs.NoSender);
        return [];
    }

    private static bool IsClearing(LeaseChange change) => change is LeaseChange.Checkpointed { RemainingTtlSeconds: 0 };

    private static object[]? TakeFenceAway(object message)
    {
        if (message is not Submit submit
            || submit.Command.IsChange
            || CommandCodec.Decode(submit.Command.Payload).Command is not LeaseRevokeRequest { FenceTerm: > 0 } revoke)
        {
            return null;
        }

        ulong requestId = submit.Command.RequestId;
        return [new Submit(new PendingCommand(requestId, CommandCodec.Encode(requestId, revoke with { FenceTerm = 0 })))];
    }

    private static object[]? Split(object message)
        => message is EventsApplied { Changes.Length: > 1 } batch
            ? [batch with { Changes = batch.Changes[..^1] }, new EventsApplied(batch.View, batch.Changes[^1..])]
            : null;

    private static object[]? NameOlderIndex(SimMember member, TakeCheckpoint take)
    {
        CheckpointManifest manifest = take.Manifest;
        long term = member.Raft?.Log.TermAt(manifest.Index - 1) ?? -1;
        return term > 0 ? [take with { Manifest = manifest with { Index = manifest.Index - 1, Term = term } }] : null;
    }

    private static LogEntry Misread(SimMember member, LogEntry entry)
    {
        if (entry.Kind != EntryKind.Command)
        {
            return entry;
        }

        var (id, command, requester) = CommandCodec.Decode(entry.Data);
        byte[]? data = (member.World.Settings.Bug, command) switch
        {
            (SimBug.AlarmForgotten, AlarmRequest alarm) => CommandCodec.Encode(id, alarm with { Action = AlarmAction.Deactivate }, requester),
            (SimBug.AuthRevisionIgnored, PutRequest) when requester is not null =>
                CommandCodec.Encode(id, command, requester with { Revision = long.MaxValue }),
            (SimBug.V2ClockOfMember, V2Request { Method: V2Request.Sync } sync) =>
                CommandCodec.Encode(id, sync with { Time = (member.UtcNow - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick }, requester),
            _ => null,
        };
        return data is null ? entry : entry with { Data = data };
    }

    private static object[]? RespondOnly(SimMember member, object message)
    {
        if (message is not RenewLease renew || member.Raft is not { Role: RaftRole.Leader })
        {
            return null;
        }

        renew.Reply.TryComplete(new LeaseTtl(SimLeases.TtlSeconds, SimLeases.TtlSeconds));
        return [];
    }
}
