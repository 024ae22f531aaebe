using System.Collections.Immutable;

namespace ActorEtcd.Messages;

/// <summary>Asks for, raises or clears alarms (etcd: <c>AlarmRequest</c>).</summary>
public sealed record AlarmRequest(AlarmAction Action, MemberId Member, AlarmType Alarm) : RaftCommand;

/// <summary>etcd: <c>AlarmRequest.AlarmAction</c>, same numbers.</summary>
public enum AlarmAction
{
    Get = 0,
    Activate = 1,
    Deactivate = 2,
}

/// <summary>etcd: <c>AlarmType</c>, same numbers.</summary>
public enum AlarmType
{
    None = 0,
    NoSpace = 1,
    Corrupt = 2,
}

/// <summary>An alarm that a member has raised.</summary>
public readonly record struct AlarmMember(MemberId Member, AlarmType Alarm) : IComparable<AlarmMember>
{
    /// <summary>The lowest member id of a standby's fence. All of them have 19 digits and start with 777.</summary>
    internal const ulong FenceMarker = 7_770_000_000_000_000_000;

    internal bool IsFence => Member.Value is >= FenceMarker and < 7_780_000_000_000_000_000;

    public int CompareTo(AlarmMember other)
        => Member != other.Member ? Member.CompareTo(other.Member) : Alarm.CompareTo(other.Alarm);
}

/// <summary>etcd: <c>AlarmResponse</c>.</summary>
public sealed record AlarmResult(long Revision, ImmutableArray<AlarmMember> Alarms) : OpResult(Revision);
