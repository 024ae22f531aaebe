using System.Collections.Immutable;
using ActorEtcd.Dispatch;
using ActorEtcd.Messages;

namespace ActorEtcd.Alarms;

/// <summary>To the space alarm actor: these alarms were active when this member had caught up.</summary>
internal sealed record AlarmsAtStart(ImmutableSortedSet<AlarmMember> Alarms) : INodeMessage;
