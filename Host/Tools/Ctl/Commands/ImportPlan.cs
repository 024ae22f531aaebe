using ActorEtcd.Host.Tools.Restore.Undo;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>
/// The writes of an import, each with the revision that its key had when it was shown. They wait in a private
/// temporary file, because they may not fit in memory and standard input cannot be read twice.
/// </summary>
internal sealed class ImportPlan : IDisposable
{
    private const int BatchBytes = 4 << 20;
    private const int BatchKeys = 16 * UndoWriter.OpsMax;

    private readonly BinaryWriter _writer;

    public ImportPlan()
    {
        var path = Path.GetTempFileName();
        _writer = new(new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, 64 << 10));

        // Without a name, it goes with the process however that ends.
        File.Delete(path);
    }

    public long Count { get; private set; }

    public void Add(KeyChange change)
    {
        Write(change.Key.Span);
        Write(change.Value!.Value.Span);
        _writer.Write(change.ModRevision);
        _writer.Write(change.LiveBytes);
        Count++;

        void Write(ReadOnlySpan<byte> bytes)
        {
            _writer.Write(bytes.Length);
            _writer.Write(bytes);
        }
    }

    /// <summary>Reads the writes back. Nothing may be added afterwards.</summary>
    public IEnumerable<KeyChange[]> Batches()
    {
        var file = _writer.BaseStream;
        file.Position = 0;
        using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
        for (var left = Count; left > 0;)
        {
            var (batch, end) = (new List<KeyChange>(), file.Position + BatchBytes);
            for (; left > 0 && batch.Count < BatchKeys && file.Position < end; left--)
            {
                batch.Add(new(UnsafeByteOperations.UnsafeWrap(Read()), Read(), reader.ReadInt64(), reader.ReadInt32()));
            }

            yield return [.. batch];
        }

        ReadOnlyMemory<byte> Read() => reader.ReadBytes(reader.ReadInt32());
    }

    public void Dispose() => _writer.Dispose();
}
