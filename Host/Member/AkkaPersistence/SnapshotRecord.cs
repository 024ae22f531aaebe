using ActorEtcd.Client;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The commit record of a snapshot. A small snapshot is in its payload; a larger one is in the chunks of <c>Upload</c>.</summary>
internal sealed record SnapshotRecord(DateTime Timestamp, string Upload, int Length, Payload Payload)
{
    public bool HasChunks => Upload.Length > 0;

    public static SnapshotRecord Decode(EtcdEntry entry) => StoredValue.Decode(entry, static reader => new SnapshotRecord(
        new DateTime(reader.ReadInt64(), (DateTimeKind)reader.ReadByte()), reader.ReadString(), reader.ReadInt32(), Payload.Read(reader)));

    public byte[] Encode() => StoredValue.Encode(writer =>
    {
        writer.Write(Timestamp.Ticks);
        writer.Write((byte)Timestamp.Kind);
        writer.Write(Upload);
        writer.Write(Length);
        Payload.Write(writer);
    });
}
