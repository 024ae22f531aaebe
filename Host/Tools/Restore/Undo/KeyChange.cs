using ActorEtcd.Messages;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Restore.Undo;

/// <summary>A write that puts one key back.</summary>
/// <param name="Value">The value to put; null to delete the key.</param>
/// <param name="ModRevision">The key's mod revision when the difference was shown; 0 if it did not exist.</param>
/// <param name="LiveBytes">The length of its value then.</param>
internal sealed record KeyChange(ByteString Key, ReadOnlyMemory<byte>? Value, long ModRevision, int LiveBytes = 0)
{
    public int AddedKeys => (Value is null ? 0 : 1) - (ModRevision == 0 ? 0 : 1);

    /// <summary>As a prefix quota counts them.</summary>
    public long AddedBytes => (AddedKeys * PrefixQuota.SizeOf(Key.Length, 0)) + (Value?.Length ?? 0) - LiveBytes;
}
