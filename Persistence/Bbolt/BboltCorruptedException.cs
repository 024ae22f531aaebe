namespace ActorEtcd.Persistence.Bbolt;

/// <summary>A file is not a valid, complete bbolt database.</summary>
internal sealed class BboltCorruptedException(string file, long offset, string reason)
    : Exception($"{file} is corrupt at offset {offset}: {reason}");
