using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Store;
using ActorEtcd.Wire;
using Google.Protobuf;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>The wire form of <see cref="CheckpointManifest"/>. Schema: <c>Protos/log.proto</c>.</summary>
internal static class CheckpointManifestCodec
{
    public static byte[] Encode(CheckpointManifest manifest) => ToProto(manifest).ToByteArray();

    /// <exception cref="MalformedMessageException">The bytes are not a complete manifest.</exception>
    public static CheckpointManifest Decode(ReadOnlyMemory<byte> bytes) =>
        FromProto(StrictParser.Parse<Protos.CheckpointManifest>(bytes));

    public static Protos.CheckpointManifest ToProto(CheckpointManifest manifest)
    {
        var proto = new Protos.CheckpointManifest
        {
            Index = manifest.Index,
            Term = manifest.Term,
            Configuration = new()
            {
                Voters = { manifest.Configuration.Voters.Select(static id => id.Value) },
                Learners = { manifest.Configuration.Learners.Select(static id => id.Value) },
                ArbiterRecord = manifest.Configuration.Epoch.Record,
                ArbiterEpoch = manifest.Configuration.Epoch.Number,
            },
            Store = new()
            {
                Revision = manifest.Store.Revision,
                CompactRevision = manifest.Store.CompactRevision,
                HistoryHash = manifest.Store.HistoryHash,
                Segments = { manifest.Store.Segments.Select(ToProto) },
                StateSegments = { manifest.Store.StateSegments.Select(ToProto) },
                StagedSegments = manifest.Store.StagedSegments,
                IndexDigest = manifest.Store.IndexDigest,
            },
            State = UnsafeByteOperations.UnsafeWrap(manifest.State.Memory),
        };
        if (manifest.Terms is { } terms)
        {
            proto.Terms = UnsafeByteOperations.UnsafeWrap(TermHistoryCodec.Encode(terms));
        }

        return proto;
    }

    /// <exception cref="MalformedMessageException">The manifest is missing or incomplete.</exception>
    public static CheckpointManifest FromProto(Protos.CheckpointManifest? proto)
    {
        if (proto is not { Index: >= 0, Term: >= 0, Configuration: { } members, Store: { } store })
        {
            throw new MalformedMessageException(proto is null
                ? "the checkpoint manifest is missing"
                : $"checkpoint {proto.Index} of term {proto.Term} is incomplete");
        }

        var configuration = new RaftConfiguration(Sorted(members.Voters), Sorted(members.Learners))
        {
            Epoch = new ArbiterEpoch(members.ArbiterRecord, members.ArbiterEpoch),
        };
        return new CheckpointManifest(proto.Index, proto.Term, configuration, FromProto(store), proto.State.Memory)
        {
            Terms = proto.HasTerms ? TermHistoryCodec.Decode(proto.Terms.Span) : null,
        };
    }

    private static ImmutableArray<MemberId> Sorted(IEnumerable<ulong> ids) =>
        [.. ids.Select(static id => new MemberId(id)).Distinct().Order()];

    private static StoreManifest FromProto(Protos.StoreManifest store) =>
        new(store.Revision, store.CompactRevision, store.HistoryHash, [.. store.Segments.Select(FromProto)])
        {
            StateSegments = [.. store.StateSegments.Select(FromProto)],
            StagedSegments = (int)UpTo(store.Segments.Count, store.StagedSegments, "number of staged segments"),
            IndexDigest = store.IndexDigest,
        };

    private static Protos.SegmentInfo ToProto(SegmentInfo segment) => new()
    {
        Id = segment.Id,
        MinRevision = segment.MinRevision,
        MaxRevision = segment.MaxRevision,
        Length = segment.Length,
        Crc = segment.Crc,
        Records = segment.Records,
        LiveRecords = segment.LiveRecords,
        LiveBytes = segment.LiveBytes,
        IsSealed = segment.IsSealed,
    };

    private static SegmentInfo FromProto(Protos.SegmentInfo segment) => new(
        segment.Id,
        segment.MinRevision,
        segment.MaxRevision,
        (int)UpTo(int.MaxValue, segment.Length, "segment length"),
        (uint)UpTo(uint.MaxValue, segment.Crc, "segment checksum"),
        (int)UpTo(int.MaxValue, segment.Records, "number of records"),
        (int)UpTo(int.MaxValue, segment.LiveRecords, "number of live records"),
        segment.LiveBytes,
        segment.IsSealed);

    private static long UpTo(long max, long value, string name) => value >= 0 && value <= max
        ? value
        : throw new MalformedMessageException($"invalid {name} {value}: expected 0 to {max}");
}
