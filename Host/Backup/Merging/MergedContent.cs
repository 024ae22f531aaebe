using System.Buffers;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;

namespace ActorEtcd.Host.Backup.Merging;

/// <summary>The content of adjacent log objects as that of one: the first one's header, then the records of all, byte for byte.</summary>
internal sealed class MergedContent(int bytesMax)
{
    private readonly ArrayBufferWriter<byte> _content = new();
    private readonly List<BackupPoint> _points = [];

    public List<LogFile> Parts { get; } = [];

    public ReadOnlyMemory<byte> Content => _content.WrittenMemory;

    /// <returns>False if the object must begin another merged object.</returns>
    /// <exception cref="BackupBrokenException">The content is not that of the name.</exception>
    public bool TryAdd(LogFile file, byte[] content)
    {
        var entries = LogObject.Decode(file, content).Entries;
        if (Parts.Count > 0 && !Continues(content))
        {
            return false;
        }

        _content.Write(content.AsSpan(Parts.Count == 0 ? 0 : LogObject.HeaderSize));
        _points.AddRange(entries.Select(static entry => entry.Point));
        Parts.Add(file);
        return true;
    }

    /// <summary>Whether a reader gets the same positions and times from the content as from the parts.</summary>
    public bool ReadsAsItsParts(LogFile merged) => LogObject.Decode(merged, Content.ToArray()).Entries.Select(static entry => entry.Point).SequenceEqual(_points);

    // The header that is dropped must say nothing new. It begins with the time of the entry before it, which the records have.
    private bool Continues(ReadOnlySpan<byte> content) => _content.WrittenCount + content.Length - LogObject.HeaderSize <= bytesMax
        && content[sizeof(long)..LogObject.HeaderSize].SequenceEqual(_content.WrittenSpan[sizeof(long)..LogObject.HeaderSize]);
}
