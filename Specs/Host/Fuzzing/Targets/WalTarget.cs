using ActorEtcd.Persistence.Journal;
using ActorEtcd.Specs.Persistence.Journal;
using Xunit;

namespace ActorEtcd.Specs.Host.Fuzzing.Targets;

/// <summary>
/// A WAL segment. The scan returns exactly the records of the checksum chain, and reports anything behind them that is not blank.
/// A part is a record's type and payload.
/// </summary>
internal sealed class WalTarget : FuzzTarget
{
    private static readonly string SegmentPath = Path.Combine(WalHarness.Directory, WalSegment.FileName(0, 0));

    public override IEnumerable<FuzzInput> Seeds(Random random)
    {
        byte[] id = [3, .. "log"u8];
        byte[] rest = [7, 0xB6, 0x10, 3, .. "TV1"u8];
        byte[] payload = [2, 0, 0, 0, 8, 1];
        byte[] events =
        [
            WalRecordTypes.Events, .. id, 2,
            (byte)(WalEventFlags.WriterGuid | WalEventFlags.Timestamp), .. rest, .. new byte[16 + 8], .. payload,
            (byte)(WalEventFlags.AdapterManifest | WalEventFlags.WriterText), .. rest, .. id, .. id, .. payload,
        ];
        yield return new("records", events, [WalRecordTypes.Deletion, .. id, 5, 7], [WalRecordTypes.Trim, .. new byte[8]], events);
        yield return new("sectors", events, [WalHarness.Text, .. Enumerable.Repeat((byte)'x', 1100)]);
    }

    public override byte[] Assemble(FuzzInput input)
    {
        List<byte[]> frames = [new byte[WalSegmentHeader.Size]];
        new WalSegmentHeader(0xC1, 0xA1, 0, 0, PreviousCrc: 0, Batch: 1).Write(frames[0]);
        uint crc = 0;
        foreach (byte[] part in input.Parts.Where(static part => part.Length > 0))
        {
            byte[] frame = new byte[WalFrame.SizeOf(part.Length - 1)];
            WalFrame.Begin(frame, part[0], part.Length - 1);
            part.AsSpan(1).CopyTo(frame.AsSpan(WalFrame.HeaderSize));
            crc = WalFrame.Seal(frame, crc, batch: (uint)(frames.Count + 1) / 2, batchStart: frames.Count % 2 == 1);
            frames.Add(frame);
        }

        return Concat([.. frames, new byte[40]]);
    }

    public override bool Check(string kind, byte[] bytes)
    {
        var files = new MemoryFileSystem();
        files.Files[SegmentPath] = new() { Bytes = bytes };
        List<string> records = [];
        var scan = new WalScan(WalHarness.Options(files), (in record) => records.Add(Read(record)));
        bool isTorn;
        try
        {
            (_, _, WalTornTail? tail) = scan.Verify();
            isTorn = tail is not null;
        }
        catch (Exception error) when (error is WalCorruptedException or WalForeignException)
        {
            return false;
        }

        Assert.Equal(Chain(bytes, out int end), records);
        Assert.Equal((end, bytes.AsSpan(end).ContainsAnyExcept((byte)0)), ((int)scan.EndOffset, isTorn));
        return !isTorn;
    }

    private static string Read(in WalRecord record)
    {
        if (record.Type == WalRecordTypes.Deletion)
        {
            _ = WalEventCodec.ReadDeletion(record);
        }
        else if (record.Type == WalRecordTypes.Events)
        {
            var events = new WalEventReader(record);
            while (events.Read(out WalEvent read))
            {
                Assert.True(read.WriterIsText || read.Writer.Length is 0 or 16);
            }
        }

        return Convert.ToHexString(record.Payload);
    }

    private static List<string> Chain(byte[] file, out int end)
    {
        List<string> records = [];
        uint Number(long at) => BitConverter.ToUInt32(file, (int)at);
        uint previous = Number(48);
        for (end = WalSegmentHeader.Size; end + 24 <= file.Length;)
        {
            long next = end + ((Number(end + 8) + 31L) & ~7L);
            if (next > file.Length || Number(end + 4) != previous || Number(next - 4) != Number(end) || file[end + 16] == 0
                || Crc32C.Compute(file.AsSpan((end + 4)..((int)next - 4))) != Number(end))
            {
                break;
            }

            if (file[end + 16] != WalRecordTypes.Trim)
            {
                records.Add(Convert.ToHexString(file, end + 20, (int)Number(end + 8)));
            }

            (previous, end) = (Number(end), (int)next);
        }

        return records;
    }
}
