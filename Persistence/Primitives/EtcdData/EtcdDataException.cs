namespace ActorEtcd.Persistence.EtcdData;

/// <summary>etcd's data cannot be converted. The message is one line for the operator.</summary>
internal class EtcdDataException(string message, Exception? cause = null) : Exception(message, cause);
