using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>The identity of a data directory: one line of JSON, and one line with its checksum.</summary>
internal static class MetadataFile
{
    public const string FileName = "metadata.json";

    private const int ChecksumLineLength = 9;

    public static void Write(IWalFileSystem files, string directory, DataDirMetadata metadata)
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            json.WriteNumber("formatVersion", metadata.FeatureLevel);
            json.WriteString("clusterId", Hex(metadata.ClusterId));
            json.WriteString("memberId", Hex(metadata.MemberId));
            json.WriteString("name", metadata.Name);
            json.WriteString("directoryId", Hex(metadata.DirectoryId));
            if (metadata.HasLostLog)
            {
                json.WriteBoolean("lostLog", true);
            }

            if (metadata.MemberIdsWhenForced > 0)
            {
                json.WriteNumber("memberIdsWhenForced", metadata.MemberIdsWhenForced);
            }

            if (metadata.Mark is { } mark)
            {
                WriteMark(json, mark);
            }

            json.WriteEndObject();
        }

        var checksum = Crc32C.Compute(line.WrittenSpan);
        line.Write(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"\n{checksum:x8}\n")));
        DurableFiles.Replace(files, Path.Combine(directory, FileName), line.WrittenSpan);
    }

    /// <summary>Returns null if there is no such file.</summary>
    public static DataDirMetadata? Read(string directory) => Read(DiskFileSystem.Instance, directory);

    /// <inheritdoc cref="Read(string)"/>
    public static DataDirMetadata? Read(IWalFileSystem files, string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!files.Exists(path))
        {
            return null;
        }

        return Decode(directory, files.ReadAll(path));
    }

    /// <summary>For a caller that reads the file itself, such as from a read-only volume.</summary>
    public static DataDirMetadata Decode(string directory, byte[] content)
    {
        try
        {
            return Parse(directory, content);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or FormatException or InvalidOperationException)
        {
            throw new DataDirCorruptedException(directory, $"{FileName} is malformed", e);
        }
    }

    private static DataDirMetadata Parse(string directory, byte[] content)
    {
        var end = content.AsSpan().IndexOf((byte)'\n');
        var checksum = end < 0 || content.Length != end + 1 + ChecksumLineLength || content[^1] != '\n'
            ? throw new FormatException("no checksum")
            : uint.Parse(content.AsSpan(end + 1, ChecksumLineLength - 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        if (checksum != Crc32C.Compute(content.AsSpan(0, end)))
        {
            throw new DataDirCorruptedException(directory, $"the checksum of {FileName} does not match");
        }

        using var json = JsonDocument.Parse(content.AsMemory(0, end));
        var version = json.RootElement.GetProperty("formatVersion").GetInt32();
        if (version < FeatureTable.BaseLevel || version > FeatureTable.Current.Supported)
        {
            throw new DataDirForeignException(
                directory,
                $"it uses feature level {version}, but this binary supports only level {FeatureTable.Current.Supported}; start the newer release that wrote it");
        }

        return new DataDirMetadata(
            Id(json.RootElement.GetProperty("clusterId")),
            Id(json.RootElement.GetProperty("memberId")),
            json.RootElement.GetProperty("name").GetString()!)
        {
            FeatureLevel = version,
            DirectoryId = json.RootElement.TryGetProperty("directoryId", out var id) ? Id(id) : 0,
            HasLostLog = json.RootElement.TryGetProperty("lostLog", out var lost) && lost.GetBoolean(),
            MemberIdsWhenForced = json.RootElement.TryGetProperty("memberIdsWhenForced", out var forced) ? forced.GetInt32() : 0,
            Mark = json.RootElement.TryGetProperty("highWaterMark", out var mark) ? ReadMark(mark) : null,
        };
    }

    private static void WriteMark(Utf8JsonWriter json, HighWaterMark mark)
    {
        json.WriteStartObject("highWaterMark");
        json.WriteNumber("walFiles", mark.Wal.Files);
        json.WriteNumber("walRecords", mark.Wal.Records);
        json.WriteNumber("walCrc", mark.Wal.Crc);
        json.WriteNumber("walReservedBytes", mark.Wal.ReservedBytes);
        if (mark.IsKept)
        {
            json.WriteBoolean("walKept", true);
        }

        json.WriteString("checkpoint", mark.Checkpoint);
        json.WriteNumber("checkpointCrc", mark.CheckpointCrc);
        json.WriteNumber("nextQuarantine", mark.NextQuarantine);
        json.WriteEndObject();
    }

    private static HighWaterMark ReadMark(JsonElement mark) => new(
        new WalPosition(
            mark.GetProperty("walFiles").GetInt64(),
            mark.GetProperty("walRecords").GetInt64(),
            mark.GetProperty("walCrc").GetUInt32(),
            mark.GetProperty("walReservedBytes").GetInt64()),
        mark.GetProperty("checkpoint").GetString()!,
        mark.GetProperty("checkpointCrc").GetUInt32(),
        mark.GetProperty("nextQuarantine").GetInt32())
    {
        IsKept = mark.TryGetProperty("walKept", out var kept) && kept.GetBoolean(),
    };

    private static string Hex(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    private static ulong Id(JsonElement element) =>
        ulong.Parse(element.GetString()!, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
}
