namespace ActorEtcd;

/// <summary>A request failed with one of etcd's errors. It affects only that request.</summary>
public sealed class EtcdException : Exception
{
    public EtcdException(EtcdError error)
        : base($"etcd error: {error}") => Error = error;

    internal EtcdException(EtcdError error, string detail)
        : base($"etcd error: {error}: {detail}") => Error = error;

    public EtcdError Error { get; }
}
