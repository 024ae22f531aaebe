using System.Runtime.Serialization;

namespace ActorEtcd;

/// <summary>A request failed with one of etcd's errors. It affects only that request.</summary>
[Serializable]
public sealed class EtcdException : Exception
{
    private const string UnknownOutcome = "the write may have been applied nevertheless";

    public EtcdException(EtcdError error)
        : base($"etcd error: {error}") => Error = error;

    internal EtcdException(EtcdError error, string detail)
        : base($"etcd error: {error}: {detail}") => Error = error;

    private EtcdException(SerializationInfo info, StreamingContext context)
        : base(info.GetString(nameof(Message)))
    {
    }

    // Of an exception's state, only the message passes through all of Akka's serializers.
    public EtcdError Error
    {
        get => field == EtcdError.None && Message.Split(": ") is [_, var name, ..]
            && Enum.TryParse<EtcdError>(name, out var named) ? named : field;
    }

    /// <summary>
    /// Whether the failed write may have been applied, or may still be. If not, it has changed nothing and can be
    /// repeated. A read changes nothing in either case.
    /// </summary>
    public bool MayHaveBeenApplied => Message.EndsWith(UnknownOutcome, StringComparison.Ordinal)
        || Error is EtcdError.None or EtcdError.Stopped or EtcdError.LeaderChanged
            or EtcdError.Timeout or EtcdError.TimeoutDueToLeaderFail or EtcdError.TimeoutDueToConnectionLost
            or EtcdError.TimeoutWaitAppliedIndex;

    /// <summary>
    /// Whether the same request may succeed soon, as after an election, an overload or a lost connection. Repeat a
    /// write only if it is safe to repeat, or if <see cref="MayHaveBeenApplied"/> is false.
    /// </summary>
    /// <remarks>
    /// False for <see cref="EtcdError.Stopped"/>, so that a loop ends with its application, and for
    /// <see cref="EtcdError.NotLeader"/>, which means that an election's leadership has ended.
    /// </remarks>
    public bool IsTransient => Error is EtcdError.NoLeader or EtcdError.LeaderChanged
        or EtcdError.TooManyRequests or EtcdError.Unhealthy or EtcdError.StandbyLoading or EtcdError.StandbyStale
        or EtcdError.Timeout or EtcdError.TimeoutDueToLeaderFail or EtcdError.TimeoutDueToConnectionLost
        or EtcdError.TimeoutWaitAppliedIndex;

    /// <summary>What a remote client is told after the error's text. Null for etcd's own refusals, whose texts clients compare.</summary>
    internal string? Reason { get; private init; }

    /// <summary>What the message says after the error's name.</summary>
    internal string? Detail => Message.Split(": ", 3) is [_, _, var detail] ? detail : null;

    internal static EtcdException WithReason(EtcdError error, string? reason) => reason is null ? new(error) : new(error, reason) { Reason = reason };

    /// <summary>This error, with a text before its details.</summary>
    internal EtcdException About(string subject) => new(Error, Detail is null ? subject : $"{subject}: {Detail}");

    /// <summary>This error, for a write whose outcome is unknown although the error is usually a refusal.</summary>
    internal EtcdException WithUnknownOutcome() => MayHaveBeenApplied
        ? this
        : new(Error, Detail is null ? UnknownOutcome : $"{Detail}; {UnknownOutcome}");
}
