using ActorEtcd.Persistence.Files;
using ActorEtcd.Store;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Segments;

/// <summary>Writes another member's segment to a temporary file, and renames it once it is complete and durable.</summary>
internal sealed class FileSegmentReceiver(PinnedDirectories files, SegmentInfo info, string path, Action<SegmentInfo> completed)
    : ISegmentReceiver
{
    private readonly string _part = path + FileSegmentStorage.PartExtension;
    private SafeFileHandle? _file;
    private uint _crc;

    public int Received { get; private set; }

    public void Append(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _file ??= files.Open(_part, FileMode.Create);
            files.Write(_file, bytes, Received);

            // Otherwise the disk would idle during the transfer, and the network during the fsync.
            files.StartWriteback(_file, Received, bytes.Length);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw Failure(cause);
        }

        _crc = Crc32C.Append(_crc, bytes);
        Received += bytes.Length;
    }

    public SegmentInfo Complete()
    {
        if (Received != info.Length || _crc != info.Crc || _file is null)
        {
            throw new SegmentCorruptedException(
                _part,
                Received,
                $"length {Received} and checksum {_crc:x8}, should be {info.Length} and {info.Crc:x8}");
        }

        try
        {
            files.FlushData(_file);
            _file.Dispose();
            files.Rename(_part, path);
            files.FlushDirectory(Path.GetDirectoryName(path)!);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw Failure(cause);
        }

        completed(info);
        return info;
    }

    public void Abandon()
    {
        _file?.Dispose();
        _file = null;
        try
        {
            files.Delete(_part);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // No manifest names it, so the next start deletes it.
        }
    }

    private SegmentWriteException Failure(Exception cause) =>
        new(_part, cause) { IsNoSpace = DiskErrors.IsNoSpace(cause) };
}
