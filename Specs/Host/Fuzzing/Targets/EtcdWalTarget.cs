using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Persistence.Formats;
using ActorEtcd.Specs.Support;
using ActorEtcd.Wire;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>etcd's WAL, as a conversion reads it. Every record that is returned has its checksum. A part is a record's type and data.</summary>
internal sealed class EtcdWalTarget : FuzzTarget
{
    private readonly TempDir _directory = new();

    public override int ShortRunInputs => 1500;

    public override IEnumerable<FuzzInput> Seeds(Random random) => FormerMessagesSpec.Commands.Select(static command => new FuzzInput(
        "log",
        [(byte)EtcdWalRecordTypes.Crc],
        [(byte)EtcdWalRecordTypes.Metadata, 8, 1, 16, 7],
        [(byte)EtcdWalRecordTypes.Snapshot, 8, 0, 16, 0],
        [(byte)EtcdWalRecordTypes.Entry, 8, 0, 16, 2, 24, 1, .. PeerFrameTarget.Field(4, CommandCodec.Encode(7, command))],
        [(byte)EtcdWalRecordTypes.State, 8, 2, 16, 1, 24, 1]));

    public override byte[] Assemble(FuzzInput input)
    {
        List<byte[]> frames = [];
        uint crc = 0;
        foreach (byte[] part in input.Parts.Where(static part => part.Length > 0))
        {
            crc = Crc32C.Append(crc, part.AsSpan(1));
            byte[] record = new byte[part.Length + 32];
            var writer = new ProtoWriter(record);
            writer.Int64(1, part[0]);
            writer.UInt64(2, crc);
            writer.Bytes(3, part.AsSpan(1));
            int padding = -writer.Position & 7;
            frames.Add(BitConverter.GetBytes((ulong)(uint)writer.Position | (padding == 0 ? 0 : (0x80UL | (uint)padding) << 56)));
            frames.Add(record[..(writer.Position + padding)]);
        }

        return Concat([.. frames, new byte[24]]);
    }

    public override bool Check(string kind, byte[] bytes)
    {
        Overwrite(Path.Combine(_directory.Path, $"{0:x16}-{0:x16}.wal"), bytes);
        if (Try<EtcdWalSummary, EtcdDataException>(() => EtcdWalSummary.Read(_directory.Path)) is null)
        {
            return false;
        }

        uint? crc = null;
        foreach (EtcdWalRecord record in EtcdWalReader.Open(_directory.Path).Records())
        {
            // The first checksum continues that of a file before this one.
            Assert.True(crc is null or 0 || Crc32C.Append(crc.Value, record.Data.Span) == record.Crc, "the checksum chain is broken");
            crc = record.Crc;
            if (record.Type == EtcdWalRecordTypes.Entry)
            {
                _ = Try<object, MalformedMessageException>(() => EtcdRequest.Classify(EtcdLogEntry.Parse(record.Data).Data));
            }
        }

        return true;
    }

    public override void Dispose()
    {
        _directory.Dispose();
        base.Dispose();
    }
}
