using ActorEtcd.Messages;

namespace ActorEtcd.Client;

/// <summary>A command, with the bytes of its log entry.</summary>
internal readonly record struct EncodedWrite(
    ulong RequestId, RaftCommand Command, ReadOnlyMemory<byte> Payload, Caller? Caller);
