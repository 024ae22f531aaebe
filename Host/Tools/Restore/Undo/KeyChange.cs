using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>A write that puts one key back.</summary>
/// <param name="Value">The value to put; null to delete the key.</param>
/// <param name="ModRevision">The key's mod revision when the difference was shown; 0 if it did not exist.</param>
internal sealed record KeyChange(ByteString Key, ReadOnlyMemory<byte>? Value, long ModRevision);
