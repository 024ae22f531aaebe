using ActorEtcd.Wire;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>
/// Parses generated messages. Google.Protobuf alone skips a known field of the wrong wire type, and would thus read
/// a malformed checkpoint as one with fewer voters or segments. Its schemas may not use fixed-width numbers.
/// </summary>
internal static class StrictParser
{
    /// <exception cref="MalformedMessageException">The bytes are not such a message.</exception>
    public static T Parse<T>(ReadOnlyMemory<byte> bytes)
        where T : IMessage, new()
    {
        var message = new T();
        CheckWireTypes(message.Descriptor, bytes);
        try
        {
            message.MergeFrom(bytes.Span);
            return message;
        }
        catch (InvalidProtocolBufferException invalid)
        {
            throw new MalformedMessageException(invalid.Message);
        }
    }

    private static void CheckWireTypes(MessageDescriptor schema, ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (schema.FindFieldByNumber(reader.Field))
            {
                case null: reader.Skip(); break;
                case { FieldType: FieldType.Message } field: CheckWireTypes(field.MessageType, reader.Bytes()); break;
                case { FieldType: FieldType.Bytes or FieldType.String }: reader.Bytes(); break;
                default: reader.UInt64(); break;
            }
        }
    }
}
