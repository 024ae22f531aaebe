using System.Globalization;
using System.IO.Compression;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Logging;

/// <summary>
/// A log file that is rotated by size, to names such as <c>etcd-2026-01-02T15-04-05.000.log</c>. Lines are never split. Rotated files
/// are deleted by age and count.
/// </summary>
internal sealed class RotatingLogFile : LogOutput
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH-mm-ss.fff";
    private const string Compressed = ".gz";

    private readonly string _path;
    private readonly LogRotation _rotation;
    private readonly long _bytesMax;
    private readonly TimeProvider _time;
    private readonly bool _isPrivate;
    private FileStream _file;

    /// <param name="bytesMax">Size at which the next file begins, when not that of the rotation.</param>
    /// <param name="isPrivate">Whether only the owner may read the files.</param>
    /// <exception cref="IOException">The file cannot be written to.</exception>
    public RotatingLogFile(string path, LogRotation rotation, TimeProvider time, long? bytesMax = null, bool isPrivate = false)
    {
        _isPrivate = isPrivate;
        _path = Path.GetFullPath(path);
        _rotation = rotation;
        _bytesMax = bytesMax ?? rotation.MegabytesMax * 1024L * 1024;
        _time = time;
        _file = Open();
    }

    public override void Write(LogSeverity severity, ReadOnlySpan<byte> line)
    {
        if (!_file.CanWrite)
        {
            // The last rotation could not create the next file, because the disk was full.
            _file = Open();
        }

        if (_file.CanSeek && _file.Length + line.Length > _bytesMax && _file.Length > 0)
        {
            Rotate();
        }

        _file.Write(line);
        _file.Flush();
    }

    public override void Dispose() => _file.Dispose();

    private FileStream Open()
    {
        var directory = Path.GetDirectoryName(_path)!;
        if (_isPrivate)
        {
            OwnerOnly.CreateDirectory(directory);
        }

        Directory.CreateDirectory(directory);
        return Open(_path, FileMode.Append);
    }

    private FileStream Open(string path, FileMode mode)
    {
        // Without a buffer, which would keep what a full disk has refused and fail the next write with it.
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 0 };
        return _isPrivate ? OwnerOnly.Open(path, options) : new FileStream(path, options);
    }

    private void Rotate()
    {
        _file.Dispose();
        var rotated = FreeName();
        File.Move(_path, rotated);
        _file = Open();
        if (_rotation.Compress)
        {
            Pack(rotated);
        }

        RemoveOld();
    }

    private string FreeName()
    {
        for (var at = Now(); ; at = at.AddMilliseconds(1))
        {
            var name = $"{Stem}-{at.ToString(TimeFormat, CultureInfo.InvariantCulture)}{Path.GetExtension(_path)}";
            var path = Path.Combine(Path.GetDirectoryName(_path)!, name);
            if (!File.Exists(path) && !File.Exists(path + Compressed))
            {
                return path;
            }
        }
    }

    private string Stem => Path.GetFileNameWithoutExtension(_path);

    private DateTimeOffset Now() => _rotation.LocalTime ? _time.GetLocalNow() : _time.GetUtcNow();

    private void Pack(string path)
    {
        using (var from = File.OpenRead(path))
        using (var to = new GZipStream(Open(path + Compressed, FileMode.Create), CompressionLevel.Fastest))
        {
            from.CopyTo(to);
        }

        File.Delete(path);
    }

    private void RemoveOld()
    {
        var rotated = Directory.GetFiles(Path.GetDirectoryName(_path)!, $"{Stem}-*{Path.GetExtension(_path)}*")
            .Select(path => (Path: path, At: TimeOf(path)))
            .Where(static file => file.At is not null)
            .OrderByDescending(static file => file.At)
            .ToArray();
        var oldest = _rotation.DaysMax > 0 ? Now().DateTime.AddDays(-_rotation.DaysMax) : DateTime.MinValue;
        var kept = _rotation.BackupsMax > 0 ? _rotation.BackupsMax : int.MaxValue;
        foreach (var (path, _) in rotated.Where((file, place) => place >= kept || file.At < oldest))
        {
            File.Delete(path);
        }
    }

    // Null if the file is not one of this log's rotated files.
    private DateTime? TimeOf(string path)
    {
        var name = Path.GetFileName(path);
        name = name.EndsWith(Compressed, StringComparison.Ordinal) ? name[..^Compressed.Length] : name;
        var text = Path.GetFileNameWithoutExtension(name)[(Stem.Length + 1)..];
        return DateTime.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var at) ? at : null;
    }
}
