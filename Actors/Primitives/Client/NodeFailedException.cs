using System.Runtime.Serialization;

namespace ActorEtcd.Client;

/// <summary>The node failed to start or has stopped. The message gives the cause.</summary>
[Serializable]
public sealed class NodeFailedException(string reason) : Exception(reason)
{
    private NodeFailedException(SerializationInfo info, StreamingContext context)
        : this(info.GetString(nameof(Message)) ?? string.Empty)
    {
    }

    /// <summary>Whether the cause is corrupt data, which peers may be able to replace.</summary>
    public bool IsCorruption { get; init; }
}
