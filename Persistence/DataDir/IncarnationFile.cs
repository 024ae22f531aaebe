using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// <c>member/incarnations</c>: a CRC-32C of the rest, the status, a byte that only 0.2.0 uses, the member's own incarnation, and then the id
/// and incarnation of each peer. A missing or corrupt file counts as the oldest possible one, so peers that know a later one start
/// a log recovery. A record with the id 0 holds the lineage and the nonce of its launch. Release 0.2.0 keeps that record as a peer's while
/// it counts further launches, so the lineage is valid only with that nonce.
/// </summary>
internal sealed class IncarnationFile : IIncarnationStore
{
    private const int StatusAt = sizeof(uint);
    private const int OwnAt = StatusAt + 2;
    private const int PeersAt = OwnAt + Incarnation.Size;
    private const int PeerSize = sizeof(ulong) + Incarnation.Size;
    private const int LineageNonceAt = sizeof(ulong) + Lineage.Size;

    private readonly DataDirectory _data;
    private IncarnationStatus _status;

    private IncarnationFile(DataDirectory data, IncarnationTable initial, uint nonce)
        => (_data, Initial, _status, Nonce) = (data, initial, initial.Status, nonce);

    public IncarnationTable Initial { get; }

    public uint Nonce { get; }

    /// <summary>Reads the table for a launch, and clears a <see cref="IncarnationStatus.Forked"/> mark that start-up let pass.</summary>
    public static IncarnationFile BeginLaunch(DataDirectory data, uint nonce)
    {
        var stored = Read(data);
        var table = IncarnationTable.New(data.Metadata!.DirectoryId);
        if (stored?.Own.DirectoryId == table.Own.DirectoryId)
        {
            table = stored;
        }
        else if (stored is not null && data.HasLostLog)
        {
            // A quarantine gives the directory a new id, but the member still remembers its peers.
            table = table with { Peers = stored.Peers };
        }

        table = table with { Status = data.HasLostLog ? IncarnationStatus.Recovering : IncarnationStatus.Current };
        try
        {
            if (table != stored)
            {
                Write(data, table);
            }
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // A member must start on a full disk so that space can be freed.
        }

        return new IncarnationFile(data, table, nonce);
    }

    /// <summary>Keeps the member from starting again with this directory, unless it is forced.</summary>
    public static void MarkForked(DataDirectory data)
    {
        var (stored, id) = (Read(data), data.Metadata!.DirectoryId);
        var table = stored?.Own.DirectoryId == id ? stored : IncarnationTable.New(id);
        if (table.Status != IncarnationStatus.Forked)
        {
            Write(data, table with { Status = IncarnationStatus.Forked });
        }
    }

    /// <returns>Null if the file is missing or corrupt.</returns>
    public static IncarnationTable? Read(DataDirectory data) =>
        data.Files.Exists(PathIn(data)) ? Decode(data.Files.ReadAll(PathIn(data))) : null;

    /// <returns>Null if the bytes are corrupt.</returns>
    public static IncarnationTable? Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < PeersAt
            || (bytes.Length - PeersAt) % PeerSize != 0
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32C.Compute(bytes[StatusAt..]))
        {
            return null;
        }

        var own = Incarnation.Read(bytes[OwnAt..]);
        Lineage lineage = default;
        var peers = ImmutableSortedDictionary.CreateBuilder<MemberId, Incarnation>();
        for (var rest = bytes[PeersAt..]; !rest.IsEmpty; rest = rest[PeerSize..])
        {
            var peer = new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(rest));
            if (!peer.IsNone)
            {
                peers[peer] = Incarnation.Read(rest[sizeof(ulong)..]);
            }
            else if (BinaryPrimitives.ReadUInt32LittleEndian(rest[LineageNonceAt..]) == own.Nonce)
            {
                lineage = Lineage.Read(rest[sizeof(ulong)..]);
            }
        }

        return new IncarnationTable(own, (IncarnationStatus)bytes[StatusAt], peers.ToImmutable()) { Lineage = lineage };
    }

    /// <summary>The recovery marker is set first and cleared last, so a crash in between repeats the recovery.</summary>
    public void Save(IncarnationTable table)
    {
        if (table.Status == IncarnationStatus.Recovering && _status != table.Status)
        {
            _data.MarkLogLost(LostLogFile.Outdated);
        }

        Write(_data, table);
        if (_status == IncarnationStatus.Recovering && _status != table.Status)
        {
            _data.RecordLogRecovered();
        }

        _status = table.Status;
    }

    private static void Write(DataDirectory data, IncarnationTable table)
    {
        var bytes = new byte[PeersAt + ((table.Peers.Count + 1) * PeerSize)];
        bytes[StatusAt] = (byte)table.Status;
        table.Own.Write(bytes.AsSpan(OwnAt));
        var rest = bytes.AsSpan(PeersAt);
        foreach (var (peer, incarnation) in table.Peers)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(rest, peer.Value);
            incarnation.Write(rest[sizeof(ulong)..]);
            rest = rest[PeerSize..];
        }

        table.Lineage.Write(rest[sizeof(ulong)..]);
        BinaryPrimitives.WriteUInt32LittleEndian(rest[LineageNonceAt..], table.Own.Nonce);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(StatusAt)));
        DurableFiles.Replace(data.Files, PathIn(data), bytes);
    }

    private static string PathIn(DataDirectory data) => data.PathOf(DataDirectory.IncarnationsName);
}
