using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// One member's settings and data, as a file that can be read from a pipe: a first line, the length and the CRC-32C of
/// the header, the header, and the segments, whose checksums are in the header.
/// </summary>
/// <param name="Settings">The files of the member's folder, by their relative paths.</param>
internal sealed record MemberBundle(
    string Name, MemberId Self, IReadOnlyDictionary<string, byte[]> Settings, RecoveredCluster Cluster)
{
    private static ReadOnlySpan<byte> FirstLine => "ActorEtcd recovery 1\n"u8;

    /// <summary>Reads the header. The segments are read when the member is created.</summary>
    /// <exception cref="EtcdDataException">The input is something else, corrupt or truncated.</exception>
    public static MemberBundle Read(Stream input)
    {
        using var prefix = new BinaryReader(new MemoryStream(Take(input, FirstLine.Length + (2 * sizeof(int)))));
        if (!FirstLine.SequenceEqual(prefix.ReadBytes(FirstLine.Length)))
        {
            throw Invalid("is of another kind, or of a newer release");
        }

        var bytes = Take(input, Math.Max(0, prefix.ReadInt32()));
        if (bytes.Length == 0 || Crc32C.Compute(bytes) != prefix.ReadUInt32())
        {
            throw Invalid("is corrupt");
        }

        using var header = new BinaryReader(new MemoryStream(bytes));
        var (name, self) = (header.ReadString(), new MemberId(header.ReadUInt64()));
        var (clusterId, revision) = (header.ReadUInt64(), header.ReadInt64());
        string[] hashes = [.. Enumerable.Range(0, header.ReadInt32()).Select(_ => header.ReadString())];
        SourceLog[] logs = [.. Enumerable.Range(0, header.ReadInt32()).Select(_ => ReadLog(header))];
        var checkpoint = CheckpointManifestCodec.Decode(header.ReadBytes(header.ReadInt32()));
        Dictionary<string, byte[]> settings = [];
        while (header.BaseStream.Position < bytes.Length)
        {
            var path = header.ReadString();
            var isInside = !Path.IsPathRooted(path) && !path.Split('/', '\\').Contains("..");
            settings[path] = isInside ? header.ReadBytes(header.ReadInt32()) : throw Invalid("names an outside file");
        }

        var cluster = new RecoveredCluster(checkpoint, clusterId, revision, ReadSegment) { Seen = new(logs, hashes) };
        return new(name, self, settings, cluster);

        byte[] ReadSegment(SegmentInfo info)
        {
            var segment = Take(input, info.Length);
            return Crc32C.Compute(segment) == info.Crc ? segment : throw Invalid("is corrupt");
        }
    }

    public void Write(string path, RestoreProgress progress, CancellationToken cancellation)
    {
        var (temporary, header) = (path + DurableFiles.TemporaryExtension, Header());
        using (var file = OwnerOnly.CreateFile(temporary))
        using (var writer = new BinaryWriter(file))
        {
            writer.Write(FirstLine);
            writer.Write(header.Length);
            writer.Write(Crc32C.Compute(header));
            writer.Write(header);
            Cluster.ForEachSegment((_, content) => writer.Write(content), progress, cancellation);
            DurableFiles.Fsync(file);
        }

        DurableFiles.Rename(temporary, path);
    }

    private static SourceLog ReadLog(BinaryReader header)
    {
        var starts = Enumerable.Range(0, header.ReadInt32())
            .Select(_ => new TermStart(header.ReadInt64(), header.ReadInt64(), header.ReadUInt32()))
            .ToArray();
        var terms = starts.Length == 0 ? null : new TermHistory([.. starts]);
        return new(header.ReadUInt64(), terms, header.ReadInt64(), header.ReadInt64(), header.ReadInt64());
    }

    private static void WriteLog(BinaryWriter header, SourceLog log)
    {
        var starts = log.Terms?.Starts ?? [];
        header.Write(starts.Length);
        foreach (var start in starts)
        {
            header.Write(start.Index);
            header.Write(start.Term);
            header.Write(start.Nonce);
        }

        header.Write(log.ClusterId);
        header.Write(log.LastTerm);
        header.Write(log.LastIndex);
        header.Write(log.CommitIndex);
    }

    private static byte[] Take(Stream input, int count)
    {
        var bytes = new byte[count];
        var read = input.ReadAtLeast(bytes, count, throwOnEndOfStream: false);
        return read == count ? bytes : throw Invalid("ends early");
    }

    private static EtcdDataException Invalid(string defect) => new(
        $"the input {defect}; nothing was replaced. Give the member's file from 'actor-etcd recover --out' again");

    private byte[] Header()
    {
        using var bytes = new MemoryStream();
        using var header = new BinaryWriter(bytes);
        header.Write(Name);
        header.Write(Self.Value);
        header.Write(Cluster.ClusterId);
        header.Write(Cluster.Revision);
        header.Write(Cluster.Seen.Hashes.Length);
        Array.ForEach(Cluster.Seen.Hashes, header.Write);
        header.Write(Cluster.Seen.Logs.Length);
        Array.ForEach(Cluster.Seen.Logs, log => WriteLog(header, log));
        WriteWithLength(CheckpointManifestCodec.Encode(Cluster.Checkpoint));
        foreach (var (path, content) in Settings)
        {
            header.Write(path);
            WriteWithLength(content);
        }

        return bytes.ToArray();

        void WriteWithLength(byte[] content)
        {
            header.Write(content.Length);
            header.Write(content);
        }
    }
}
