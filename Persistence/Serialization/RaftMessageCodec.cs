using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>
/// The wire form of <see cref="PeerMessage"/>. It ends in a checksum, so that corruption which passes the network's own
/// checksums never reaches the log. Schema: <c>Specs/Schema/Protos/raft.proto</c>.
/// </summary>
internal static class RaftMessageCodec
{
    private const int FirstNumber = 4;
    private const int NumbersMax = 5;
    private const int DetailsField = 10;
    private const int SenderField = 11;
    private const int ReceiverField = 12;
    private const int ChecksumField = 13;
    private const int ClusterField = 14;
    private const int BulkField = 15;
    private const int TermsField = 16;
    private const int CommitField = 17;
    private const int MatchedTermField = 18;
    private const int MatchedNonceField = 19;
    private const int RefusedFromField = 20;

    private const long ProbeRequest = 1;
    private const long ProbeResponse = 2;

    /// <summary>Field and type, then four bytes.</summary>
    private const int ChecksumSize = 1 + sizeof(uint);
    private const byte ChecksumTag = (ChecksumField << 3) | (int)WireType.Fixed32;

    public static string ManifestOf(object value) => (PeerMessage)value switch
    {
        PeerMessage.AppendEntries => "AE1",
        PeerMessage.AppendReply => "AR1",
        PeerMessage.Heartbeat => "HB1",
        PeerMessage.HeartbeatReply => "HR1",
        PeerMessage.CommitNotice => "CN1",
        PeerMessage.EntryCommitted or PeerMessage.Probe => "EC1",
        PeerMessage.ForwardProposals => "FP1",
        PeerMessage.ForwardConfigurationChange => "FC1",
        PeerMessage.ForwardedProposalsRefused => "FR1",
        PeerMessage.RequestReadIndex => "RI1",
        PeerMessage.ReadIndexReply => "RR1",
        PeerMessage.ReadIndexDenied => "RD1",
        PeerMessage.RequestPreVote => "PV1",
        PeerMessage.PreVoteReply => "PR1",
        PeerMessage.RequestVote => "RV1",
        PeerMessage.VoteReply => "VR1",
        // A separate manifest makes a build without support for state segments refuse the checkpoint.
        PeerMessage.InstallSnapshot install => install.Manifest.Store.StateSegments.IsEmpty ? "IS1" : "IS2",
        PeerMessage.InstallSnapshotReply => "IR1",
        PeerMessage.TimeoutNow => "TN1",
        PeerMessage.RequestRecoveryStatus => "RS1",
        PeerMessage.RecoveryStatusReply => "SR1",
    };

    /// <summary>Whether the manifest is that of a heartbeat, a vote request or one of their responses.</summary>
    public static bool IsUrgent(ReadOnlySpan<byte> manifest) =>
        manifest.SequenceEqual("HB1"u8) || manifest.SequenceEqual("HR1"u8)
        || manifest.SequenceEqual("PV1"u8) || manifest.SequenceEqual("PR1"u8)
        || manifest.SequenceEqual("RV1"u8) || manifest.SequenceEqual("VR1"u8);

    /// <summary>Whether the manifest is that of forwarded proposals, of either kind.</summary>
    public static bool IsForward(ReadOnlySpan<byte> manifest) => manifest.SequenceEqual("FP1"u8) || manifest.SequenceEqual("FC1"u8);

    public static int Size(object value, ulong clusterId)
    {
        var message = (PeerMessage)value;
        Span<long> numbers = stackalloc long[NumbersMax];
        var size = ProtoSize.UInt64(1, message.From.Value)
            + ProtoSize.UInt64(2, message.To.Value)
            + ProtoSize.Int64(3, message.Term)
            + (message.Stamp?.Sender is null ? 0 : ProtoSize.Message(SenderField, Incarnation.Size + Lineage.Size))
            + (message.Stamp?.Receiver is null ? 0 : ProtoSize.Message(ReceiverField, Incarnation.Size))
            + TermHistoryCodec.Size(TermsField, message.Stamp?.Log?.Terms)
            + ProtoSize.Int64(CommitField, message.Stamp?.Log?.CommitIndex ?? 0)
            + ProtoSize.Int64(MatchedTermField, message.Stamp?.Matched?.Term ?? 0)
            + ProtoSize.UInt64(MatchedNonceField, message.Stamp?.Matched?.Nonce ?? 0)
            + ProtoSize.UInt64(ClusterField, clusterId);
        for (var i = NumbersOf(message, numbers) - 1; i >= 0; i--)
        {
            size += ProtoSize.Int64(FirstNumber + i, numbers[i]);
        }

        if (message is PeerMessage.RecoveryStatusReply { Details: var details })
        {
            size += ProtoSize.Message(DetailsField, RecoveryDetailsCodec.Encode(details).Length);
        }

        return size + ChecksumSize + message switch
        {
            PeerMessage.AppendEntries m => EntryCodec.Size(BulkField, m.Entries),
            PeerMessage.AppendReply m => WindowCodec.Size(BulkField, m.Window),
            PeerMessage.Heartbeat m => ProtoSize.Int64(RefusedFromField, m.RefusedFromBytes),
            PeerMessage.ForwardProposals m => Size(m.Payloads),
            PeerMessage.ForwardConfigurationChange m => ProtoSize.Message(BulkField, m.Change.Length),
            PeerMessage.ForwardedProposalsRefused m => Size(m.Payloads),
            PeerMessage.InstallSnapshot m =>
                ProtoSize.Message(BulkField, CheckpointManifestCodec.ToProto(m.Manifest).CalculateSize()),
            PeerMessage.HeartbeatReply { Report: { } report } => ProtoSize.Message(BulkField, FollowerReportCodec.Size(report)),
            PeerMessage.RecoveryStatusReply { Configuration: { } group } => Size(Encode(group)),
            _ => 0,
        };
    }

    /// <summary>Writes exactly <see cref="Size(object, ulong)"/> bytes; payloads are copied once, here.</summary>
    public static void Write(Span<byte> output, object value, ulong clusterId)
    {
        var message = (PeerMessage)value;
        var writer = new ProtoWriter(output);
        Span<long> numbers = stackalloc long[NumbersMax];
        writer.UInt64(1, message.From.Value);
        writer.UInt64(2, message.To.Value);
        writer.Int64(3, message.Term);
        var count = NumbersOf(message, numbers);
        for (var i = 0; i < count; i++)
        {
            writer.Int64(FirstNumber + i, numbers[i]);
        }

        if (message is PeerMessage.RecoveryStatusReply { Details: var details })
        {
            writer.Message(DetailsField, RecoveryDetailsCodec.Encode(details));
        }

        Write(ref writer, SenderField, message.Stamp?.Sender, message.Stamp?.Lineage);
        Write(ref writer, ReceiverField, message.Stamp?.Receiver, lineage: null);
        TermHistoryCodec.Write(ref writer, TermsField, message.Stamp?.Log?.Terms);
        writer.Int64(CommitField, message.Stamp?.Log?.CommitIndex ?? 0);
        writer.Int64(MatchedTermField, message.Stamp?.Matched?.Term ?? 0);
        writer.UInt64(MatchedNonceField, message.Stamp?.Matched?.Nonce ?? 0);
        writer.UInt64(ClusterField, clusterId);
        switch (message)
        {
            case PeerMessage.AppendEntries m:
                EntryCodec.Write(ref writer, BulkField, m.Entries);
                break;
            case PeerMessage.AppendReply m:
                WindowCodec.Write(ref writer, BulkField, m.Window);
                break;
            case PeerMessage.Heartbeat m:
                writer.Int64(RefusedFromField, m.RefusedFromBytes);
                break;
            case PeerMessage.ForwardProposals m:
                Write(ref writer, m.Payloads);
                break;
            case PeerMessage.ForwardConfigurationChange m:
                writer.Message(BulkField, m.Change.Span);
                break;
            case PeerMessage.ForwardedProposalsRefused m:
                Write(ref writer, m.Payloads);
                break;
            case PeerMessage.InstallSnapshot m:
                writer.Message(BulkField, CheckpointManifestCodec.Encode(m.Manifest));
                break;
            case PeerMessage.HeartbeatReply { Report: { } report }:
                writer.MessageHeader(BulkField, FollowerReportCodec.Size(report));
                FollowerReportCodec.Write(ref writer, report);
                break;
            case PeerMessage.RecoveryStatusReply { Configuration: { } group }:
                Write(ref writer, Encode(group));
                break;
            default:
                break;
        }

        var end = output.Length - ChecksumSize;
        output[end] = ChecksumTag;
        BinaryPrimitives.WriteUInt32LittleEndian(output[(end + 1)..], ChecksumOf(output[..end], ManifestOf(value)));
    }

    /// <returns>
    /// The message, or a <see cref="ForeignPeerMessage"/> if it carries another cluster's id.
    /// </returns>
    public static object Decode(ReadOnlyMemory<byte> bytes, string manifest, ulong clusterId)
    {
        var end = bytes.Length - ChecksumSize;
        if (end < 0
            || bytes.Span[end] != ChecksumTag
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[(end + 1)..]) != ChecksumOf(bytes.Span[..end], manifest))
        {
            throw new MalformedMessageException($"the {bytes.Length} bytes of a {manifest} do not match their checksum");
        }

        bytes = bytes[..end];
        Span<long> n = stackalloc long[RefusedFromField + 1];
        n.Clear();
        var bulk = DecodeFields(bytes, n, out var sendingCluster, out var stamp, out var details);
        var isForeign = sendingCluster != 0 && clusterId != 0 && sendingCluster != clusterId;
        return isForeign
            ? new ForeignPeerMessage(new MemberId((ulong)n[1]), sendingCluster)
            : Decode(manifest, n, bulk, details) with { Stamp = stamp };
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> bytes, string manifest)
    {
        var crc = Crc32C.Compute(bytes);
        foreach (var letter in manifest)
        {
            crc = Crc32C.Append(crc, [(byte)letter]);
        }

        return crc;
    }

    private static PeerMessage Decode(
        string manifest, ReadOnlySpan<long> n, List<ReadOnlyMemory<byte>> bulk, RecoveryDetails? details)
    {
        var (from, to, term) = (new MemberId((ulong)n[1]), new MemberId((ulong)n[2]), n[3]);
        return manifest switch
        {
            "AE1" => new PeerMessage.AppendEntries(from, to, term, n[4], n[5], n[6], EntriesOf(bulk, n[4]), n[7]),
            "AR1" => new PeerMessage.AppendReply(from, to, term, n[4] != 0, n[5], n[6], n[7])
            {
                Window = bulk.Count == 0 ? null : WindowCodec.Decode(bulk[0]),
            },
            "HB1" => new PeerMessage.Heartbeat(from, to, term, n[4], n[5], n[6], n[7] != 0, n[8])
            {
                RefusedFromBytes = n[RefusedFromField],
            },
            "HR1" => new PeerMessage.HeartbeatReply(from, to, term, n[4], n[5], n[6], bulk.Count == 0 ? null : FollowerReportCodec.Decode(bulk[0]))
            {
                Ticket = n[7],
            },
            "CN1" => new PeerMessage.CommitNotice(from, to, term, n[4], n[5], n[6]),
            "EC1" when n[8] != 0 => new PeerMessage.Probe(from, to, n[6], n[7], n[8] != ProbeRequest),
            "EC1" => new PeerMessage.EntryCommitted(from, to, n[4], n[5]),
            "FP1" => new PeerMessage.ForwardProposals(from, to, n[6], n[4], n[5], PayloadsOf(bulk), n[7] != 0),
            "FC1" => new PeerMessage.ForwardConfigurationChange(from, to, n[6], n[4], n[5], OneOf(bulk, "change")),
            "FR1" => new PeerMessage.ForwardedProposalsRefused(
                from, to, EnumOf<ProposalRefusal>(n[4]), n[5], n[6], PayloadsOf(bulk)),
            "RI1" => new PeerMessage.RequestReadIndex(from, to, n[4], n[5]),
            "RR1" => new PeerMessage.ReadIndexReply(from, to, n[4], n[5], n[6] != 0),
            "RD1" => new PeerMessage.ReadIndexDenied(from, to, n[4], EnumOf<ReadRefusal>(n[5])),
            "PV1" => new PeerMessage.RequestPreVote(from, to, term, n[4], n[5]),
            "PR1" => new PeerMessage.PreVoteReply(from, to, term, n[4] != 0),
            "RV1" => new PeerMessage.RequestVote(from, to, term, n[4], n[5], n[6] != 0),
            "VR1" => new PeerMessage.VoteReply(from, to, term, n[4] != 0),
            "IS1" or "IS2" => new PeerMessage.InstallSnapshot(from, to, term, ManifestOf(bulk)),
            "IR1" => new PeerMessage.InstallSnapshotReply(from, to, term, n[4] != 0, n[5]),
            "TN1" => new PeerMessage.TimeoutNow(from, to, term, n[4] != 0),
            "RS1" => new PeerMessage.RequestRecoveryStatus(from, to, n[4]),
            "SR1" => new PeerMessage.RecoveryStatusReply(from, to, n[4], n[5], n[6], EnumOf<RecoveryStatus>(n[7]))
            {
                AppliedIndex = n[8],
                Details = details ?? throw new MalformedMessageException("a recovery status without details"),
                Configuration = bulk.Count == 0 ? null : RaftConfiguration.OfVoters(bulk.Select(VoterOf)),
            },
            _ => throw new MalformedMessageException($"unknown manifest '{manifest}' of a Raft message"),
        };
    }

    /// <summary>Writes the message's own numeric fields in order, and returns their count.</summary>
    private static int NumbersOf(PeerMessage message, Span<long> n) => message switch
    {
        PeerMessage.AppendEntries m => Fill(n, m.PrevIndex, m.PrevTerm, m.CommitIndex, m.MatchIndex),
        PeerMessage.AppendReply m => Fill(n, m.Accepted ? 1 : 0, m.Index, m.HintIndex, m.HintTerm),
        PeerMessage.Heartbeat m => Fill(n, m.CommitIndex, m.ReadRound, m.SentAtTicks, m.IsUnheard ? 1 : 0, m.ReplicatedIndex),
        PeerMessage.HeartbeatReply m => Fill(n, m.CommitIndex, m.ReadRound, m.SentAtTicks, m.Ticket),
        PeerMessage.CommitNotice m => Fill(n, m.CommitIndex, m.DurableIndex, m.Ticket),
        PeerMessage.EntryCommitted m => Fill(n, m.Index, m.EntryTerm),
        PeerMessage.ForwardProposals m => Fill(n, m.Origin, m.Sequence, m.LeaderTerm, m.IsReserved ? 1 : 0),
        PeerMessage.ForwardConfigurationChange m => Fill(n, m.Origin, m.Sequence, m.LeaderTerm),
        PeerMessage.ForwardedProposalsRefused m => Fill(n, (long)m.Reason, m.Origin, m.Sequence),
        PeerMessage.RequestReadIndex m => Fill(n, m.Context, m.ConfirmedTerm),
        PeerMessage.ReadIndexReply m => Fill(n, m.Context, m.Index, m.IsUncommitted ? 1 : 0),
        PeerMessage.ReadIndexDenied m => Fill(n, m.Context, (long)m.Reason),
        PeerMessage.RequestPreVote m => Fill(n, m.LastIndex, m.LastTerm),
        PeerMessage.PreVoteReply m => Fill(n, m.Granted ? 1 : 0),
        PeerMessage.RequestVote m => Fill(n, m.LastIndex, m.LastTerm, m.Transfer ? 1 : 0),
        PeerMessage.VoteReply m => Fill(n, m.Granted ? 1 : 0),
        PeerMessage.InstallSnapshotReply m => Fill(n, m.Installed ? 1 : 0, m.Index),
        PeerMessage.TimeoutNow m => Fill(n, m.IsChoice ? 1 : 0),
        PeerMessage.RequestRecoveryStatus m => Fill(n, m.Context),
        PeerMessage.RecoveryStatusReply m => Fill(n, m.Context, m.MemberTerm, m.LastIndex, (long)m.Status, m.AppliedIndex),
        PeerMessage.Probe m => Fill(n, 0, 0, m.LastIndex, m.LastTerm, m.IsResponse ? ProbeResponse : ProbeRequest),
        PeerMessage.InstallSnapshot => 0,
    };

    private static int Fill(Span<long> n, params ReadOnlySpan<long> values)
    {
        values.CopyTo(n);
        return values.Length;
    }

    private static List<ReadOnlyMemory<byte>> DecodeFields(
        ReadOnlyMemory<byte> bytes,
        Span<long> numbers,
        out ulong clusterId,
        out IncarnationStamp? stamp,
        out RecoveryDetails? details)
    {
        details = null;
        Incarnation? sender = null, receiver = null;
        Lineage lineage = default;
        TermHistory? terms = null;
        clusterId = 0;
        List<ReadOnlyMemory<byte>> bulk = [];
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            if (reader.Field is (>= 1 and < FirstNumber + NumbersMax) or (>= CommitField and <= RefusedFromField))
            {
                var field = reader.Field;
                numbers[field] = reader.Int64();
            }
            else if (reader.Field == TermsField)
            {
                terms = TermHistoryCodec.Decode(reader.Bytes().Span);
            }
            else if (reader.Field == DetailsField)
            {
                details = RecoveryDetailsCodec.Decode(reader.Bytes());
            }
            else if (reader.Field == SenderField)
            {
                var encoded = reader.Bytes().Span;
                sender = Incarnation.Read(encoded);
                lineage = Lineage.Read(encoded[Incarnation.Size..]);
            }
            else if (reader.Field == ReceiverField)
            {
                receiver = Incarnation.Read(reader.Bytes().Span);
            }
            else if (reader.Field == ClusterField)
            {
                clusterId = reader.UInt64();
            }
            else if (reader.Field == BulkField)
            {
                bulk.Add(reader.Bytes());
            }
            else
            {
                reader.Skip();
            }
        }

        var log = terms is null ? null : new LogSummary(numbers[CommitField], terms);
        (long, uint)? matched = numbers[MatchedTermField] == 0 ? null : (numbers[MatchedTermField], (uint)numbers[MatchedNonceField]);
        stamp = (sender, receiver, log, matched) is (null, null, null, null)
            ? null
            : new IncarnationStamp(sender, receiver) { Lineage = lineage, Log = log, Matched = matched };
        return bulk;
    }

    private static void Write(ref ProtoWriter writer, int field, Incarnation? incarnation, Lineage? lineage)
    {
        if (incarnation is { } value)
        {
            Span<byte> bytes = stackalloc byte[Incarnation.Size + Lineage.Size];
            value.Write(bytes);
            lineage?.Write(bytes[Incarnation.Size..]);
            writer.Message(field, lineage is null ? bytes[..Incarnation.Size] : bytes);
        }
    }

    private static ImmutableArray<ReadOnlyMemory<byte>> Encode(RaftConfiguration group) => [.. group.Voters.Select(Encode)];

    private static ReadOnlyMemory<byte> Encode(MemberId voter)
    {
        var bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, voter.Value);
        return bytes;
    }

    private static MemberId VoterOf(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.TryReadUInt64LittleEndian(bytes.Span, out var id)
        ? new MemberId(id)
        : throw new MalformedMessageException($"a member id has 8 bytes, not {bytes.Length}");

    private static ImmutableArray<LogEntry> EntriesOf(List<ReadOnlyMemory<byte>> bulk, long prevIndex)
    {
        if (prevIndex is < 0 or > long.MaxValue / 2)
        {
            throw new MalformedMessageException($"invalid entries after index {prevIndex}");
        }

        var entries = ImmutableArray.CreateBuilder<LogEntry>(bulk.Count);
        foreach (var encoded in bulk)
        {
            entries.Add(EntryCodec.Decode(encoded, prevIndex + entries.Count + 1));
        }

        return entries.MoveToImmutable();
    }

    private static ImmutableArray<ReadOnlyMemory<byte>> PayloadsOf(List<ReadOnlyMemory<byte>> bulk) => [.. bulk];

    private static CheckpointManifest ManifestOf(List<ReadOnlyMemory<byte>> bulk) =>
        CheckpointManifestCodec.Decode(OneOf(bulk, "checkpoint"));

    private static ReadOnlyMemory<byte> OneOf(List<ReadOnlyMemory<byte>> bulk, string what) => bulk.Count == 1
        ? bulk[0]
        : throw new MalformedMessageException($"one message holds {bulk.Count} {what} fields");

    private static TEnum EnumOf<TEnum>(long number)
        where TEnum : struct, Enum
    {
        var value = (TEnum)Enum.ToObject(typeof(TEnum), number);
        return Enum.IsDefined(value)
            ? value
            : throw new MalformedMessageException($"unknown {typeof(TEnum).Name} {number}");
    }

    private static int Size(ImmutableArray<ReadOnlyMemory<byte>> payloads)
    {
        var size = 0;
        foreach (var payload in payloads)
        {
            size += ProtoSize.Message(BulkField, payload.Length);
        }

        return size;
    }

    private static void Write(ref ProtoWriter writer, ImmutableArray<ReadOnlyMemory<byte>> payloads)
    {
        foreach (var payload in payloads)
        {
            writer.Message(BulkField, payload.Span);
        }
    }
}
