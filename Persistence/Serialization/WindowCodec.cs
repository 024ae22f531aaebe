using ActorEtcd.Log;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>The wire form of <see cref="Window"/>. Schema: <c>Specs/Schema/Protos/raft.proto</c>.</summary>
internal static class WindowCodec
{
    public static int Size(int field, Window? window) =>
        window is { } value ? ProtoSize.Message(field, Size(value)) : 0;

    public static void Write(ref ProtoWriter writer, int field, Window? window)
    {
        if (window is { } value)
        {
            writer.MessageHeader(field, Size(value));
            writer.Int64(1, value.Bytes);
            writer.Int64(2, value.FreeBytes);
            writer.Int64(3, value.CommitIndex);
            writer.Int64(4, value.QueueBytes);
        }
    }

    /// <exception cref="MalformedMessageException">The bytes are malformed.</exception>
    public static Window Decode(ReadOnlyMemory<byte> bytes)
    {
        var window = default(Window);
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: window = window with { Bytes = reader.Int64() }; break;
                case 2: window = window with { FreeBytes = reader.Int64() }; break;
                case 3: window = window with { CommitIndex = reader.Int64() }; break;
                case 4: window = window with { QueueBytes = reader.Int64() }; break;
                default: reader.Skip(); break;
            }
        }

        return window;
    }

    private static int Size(Window window) => ProtoSize.Int64(1, window.Bytes)
        + ProtoSize.Int64(2, window.FreeBytes)
        + ProtoSize.Int64(3, window.CommitIndex)
        + ProtoSize.Int64(4, window.QueueBytes);
}
