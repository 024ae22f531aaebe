using System.Runtime.Serialization;

namespace ActorEtcd;

/// <summary>A request failed with one of etcd's errors. It affects only that request.</summary>
[Serializable]
public sealed class EtcdException : Exception
{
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

    /// <summary>What a remote client is told after the error's text. Null for etcd's own refusals, whose texts clients compare.</summary>
    internal string? Reason { get; private init; }

    internal static EtcdException WithReason(EtcdError error, string? reason) => reason is null ? new(error) : new(error, reason) { Reason = reason };
}
