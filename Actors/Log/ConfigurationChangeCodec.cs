using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Log;

/// <summary>
/// The wire form of <see cref="ConfigurationChange"/>. Its header is that of commands, so
/// <see cref="CommandCodec.RequestIdOf"/> reads both. Schema: <c>Specs/Schema/Protos/commands.proto</c>.
/// </summary>
internal static class ConfigurationChangeCodec
{
    private const int HeaderField = 100;
    private const int CheckedVotersField = 101;

    public static byte[] Encode(ConfigurationChange change)
    {
        var size = ProtoSize.Message(2, StepSize(change))
            + ProtoSize.Bytes(3, change.Context.Span)
            + HeaderSize(change.RequestId)
            + ProtoSize.UInt64(CheckedVotersField, change.CheckedVoters);
        var bytes = new byte[size];
        var writer = new ProtoWriter(bytes);
        writer.MessageHeader(2, StepSize(change));
        writer.UInt64(1, (ulong)change.Kind);
        writer.UInt64(2, change.Member.Value);
        writer.Bytes(3, change.Context.Span);
        if (change.RequestId != 0)
        {
            writer.MessageHeader(HeaderField, ProtoSize.UInt64(1, change.RequestId));
            writer.UInt64(1, change.RequestId);
        }

        writer.UInt64(CheckedVotersField, change.CheckedVoters);
        return bytes;
    }

    /// <exception cref="MalformedMessageException">The bytes are not a valid single-member change.</exception>
    public static ConfigurationChange Decode(ReadOnlyMemory<byte> bytes)
    {
        (ConfigurationChangeKind Kind, MemberId Member)? step = null;
        var context = Bytes.Empty;
        var checkedVoters = 0UL;
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 2 when step is not null:
                    throw new MalformedMessageException("a configuration change affects more than one member") { IsUnknownCommand = true };
                case 2:
                    step = DecodeStep(reader.Bytes());
                    break;
                case 3:
                    context = reader.Bytes();
                    break;
                case CheckedVotersField:
                    checkedVoters = reader.UInt64();
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return step is (var kind, var member)
            ? new ConfigurationChange(kind, member, context) { RequestId = CommandCodec.RequestIdOf(bytes), CheckedVoters = checkedVoters }
            : throw new MalformedMessageException("a configuration change names no member");
    }

    private static int HeaderSize(ulong requestId) =>
        requestId == 0 ? 0 : ProtoSize.Message(HeaderField, ProtoSize.UInt64(1, requestId));

    private static int StepSize(ConfigurationChange change) =>
        ProtoSize.UInt64(1, (ulong)change.Kind) + ProtoSize.UInt64(2, change.Member.Value);

    private static (ConfigurationChangeKind Kind, MemberId Member) DecodeStep(ReadOnlyMemory<byte> bytes)
    {
        var kind = 0UL;
        var member = 0UL;
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1:
                    kind = reader.UInt64();
                    break;
                case 2:
                    member = reader.UInt64();
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return kind > (ulong)ConfigurationChangeKind.AddLearner || member == 0
            ? throw new MalformedMessageException($"invalid configuration change step: kind {kind}, member {member}") { IsUnknownCommand = member != 0 }
            : ((ConfigurationChangeKind)kind, new MemberId(member));
    }
}
