namespace ActorEtcd;

/// <summary>A request failed with one of etcd's errors. It affects only that request.</summary>
public sealed class EtcdException : Exception
{
    public EtcdException(EtcdError error)
        : base($"etcd error: {error}") => Error = error;

    internal EtcdException(EtcdError error, string detail)
        : base($"etcd error: {error}: {detail}") => Error = error;

    public EtcdError Error { get; }

    /// <summary>What a remote client is told after the error's text. Null for etcd's own refusals, whose texts clients compare.</summary>
    internal string? Reason { get; private init; }

    internal static EtcdException WithReason(EtcdError error, string? reason) => reason is null ? new(error) : new(error, reason) { Reason = reason };
}
