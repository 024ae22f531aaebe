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
    private const int RecordField = 102;
    private const int EpochField = 103;

    public static byte[] Encode(ConfigurationChange change)
    {
        var writer = new ProtoBuffer();
        writer.Message(2, change, static (nested, step) =>
        {
            nested.UInt64(1, (ulong)step.Kind);
            nested.UInt64(2, step.Member.Value);
        });
        writer.Bytes(3, change.Context.Span);
        if (change.RequestId != 0)
        {
            writer.Message(HeaderField, change.RequestId, static (header, id) => header.UInt64(1, id));
        }

        writer.UInt64(CheckedVotersField, change.CheckedVoters);
        writer.UInt64(RecordField, change.Epoch.Record);
        writer.Int64(EpochField, change.Epoch.Number);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are not a valid single-member change.</exception>
    public static ConfigurationChange Decode(ReadOnlyMemory<byte> bytes)
    {
        (ConfigurationChangeKind Kind, MemberId Member)? step = null;
        var context = Bytes.Empty;
        var checkedVoters = 0UL;
        var epoch = ArbiterEpoch.None;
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
                case RecordField:
                    epoch = epoch with { Record = reader.UInt64() };
                    break;
                case EpochField:
                    epoch = epoch with { Number = reader.Int64() };
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return step is (var kind, var member)
            ? new ConfigurationChange(kind, member, context)
            {
                RequestId = CommandCodec.RequestIdOf(bytes),
                CheckedVoters = checkedVoters,
                Epoch = epoch,
            }
            : throw new MalformedMessageException("a configuration change names no member");
    }

    private static (ConfigurationChangeKind Kind, MemberId Member) DecodeStep(ProtoFields fields)
    {
        var kind = fields.UInt64(1);
        var member = fields.UInt64(2);
        return kind > (ulong)ConfigurationChangeKind.SetEpoch || member == 0
            ? throw new MalformedMessageException($"invalid configuration change step: kind {kind}, member {member}") { IsUnknownCommand = member != 0 }
            : ((ConfigurationChangeKind)kind, new MemberId(member));
    }
}
