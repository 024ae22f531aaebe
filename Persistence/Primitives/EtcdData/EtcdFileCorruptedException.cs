namespace ActorEtcd.Persistence.EtcdData;

/// <summary>An etcd file is corrupt or truncated.</summary>
internal sealed class EtcdFileCorruptedException(string file, long offset, string reason)
    : EtcdDataException($"{file} is corrupt at offset {offset}: {reason}")
{
    public string File { get; } = file;
}
