using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Wire;
using Google.Protobuf;

namespace ActorEtcd.Persistence.Serialization;

/// <summary>The wire form of the log's events and snapshot. Schema: <c>Protos/log.proto</c>.</summary>
internal static class LogEventCodec
{
    public const string EntriesAppended = "EA1";
    public const string TermAndVoteChanged = "TV1";
    public const string CommitAdvanced = "CA1";
    public const string LogReset = "LR1";
    public const string Snapshot = "LS1";

    // Marks a checkpoint whose state is in separate segments, so that a build without support for them refuses it.
    public const string LogResetWithStateBeside = "LR2";
    public const string SnapshotWithStateBeside = "LS2";

    public static string ManifestOf(object value) => value switch
    {
        LogEvent.EntriesAppended => EntriesAppended,
        LogEvent.TermAndVoteChanged => TermAndVoteChanged,
        LogEvent.CommitAdvanced => CommitAdvanced,
        LogEvent.LogReset e => e.Manifest.Store.StateSegments.IsEmpty ? LogReset : LogResetWithStateBeside,
        LogSnapshot s => s.Manifest.Store.StateSegments.IsEmpty ? Snapshot : SnapshotWithStateBeside,
        _ => throw new ArgumentException($"{value.GetType()} is not a log event", nameof(value)),
    };

    public static int Size(object value) => value is LogEvent.EntriesAppended e
        ? ProtoSize.Int64(1, e.PrevIndex) + ProtoSize.Int64(2, e.CommitIndex) + EntryCodec.Size(3, e.Entries)
        : ToProto(value).CalculateSize();

    /// <summary>Fills exactly <see cref="Size"/> bytes; the data of each entry is copied once, here.</summary>
    public static void Write(Span<byte> output, object value)
    {
        if (value is not LogEvent.EntriesAppended e)
        {
            ToProto(value).WriteTo(output);
            return;
        }

        var writer = new ProtoWriter(output);
        writer.Int64(1, e.PrevIndex);
        writer.Int64(2, e.CommitIndex);
        EntryCodec.Write(ref writer, 3, e.Entries);
    }

    public static object Decode(ReadOnlyMemory<byte> bytes, string manifest) => manifest switch
    {
        EntriesAppended => DecodeEntries(bytes),
        TermAndVoteChanged => FromProto(StrictParser.Parse<Protos.TermAndVoteChanged>(bytes)),
        CommitAdvanced => new LogEvent.CommitAdvanced(StrictParser.Parse<Protos.CommitAdvanced>(bytes).Index),
        LogReset or LogResetWithStateBeside => new LogEvent.LogReset(
            CheckpointManifestCodec.FromProto(StrictParser.Parse<Protos.LogReset>(bytes).Manifest)),
        Snapshot or SnapshotWithStateBeside => FromProto(StrictParser.Parse<Protos.LogSnapshot>(bytes)),
        _ => throw new MalformedMessageException($"unknown manifest '{manifest}' of a log event"),
    };

    private static IMessage ToProto(object value) => value switch
    {
        LogEvent.TermAndVoteChanged e => new Protos.TermAndVoteChanged { Term = e.Term, Vote = e.Vote.Value },
        LogEvent.CommitAdvanced e => new Protos.CommitAdvanced { Index = e.Index },
        LogEvent.LogReset e => new Protos.LogReset { Manifest = CheckpointManifestCodec.ToProto(e.Manifest) },
        LogSnapshot s => new Protos.LogSnapshot
        {
            Manifest = CheckpointManifestCodec.ToProto(s.Manifest),
            Term = s.Term,
            Vote = s.Vote.Value,
            CommitIndex = s.CommitIndex,
        },
        _ => throw new ArgumentException($"{value.GetType()} is not a log event", nameof(value)),
    };

    private static LogEvent.EntriesAppended DecodeEntries(ReadOnlyMemory<byte> bytes)
    {
        var prevIndex = 0L;
        var commitIndex = 0L;
        var entries = ImmutableArray.CreateBuilder<LogEntry>();
        var reader = new ProtoReader(bytes);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1:
                    prevIndex = reader.Int64();
                    break;
                case 2:
                    commitIndex = reader.Int64();
                    break;
                case 3:
                    entries.Add(EntryCodec.Decode(reader.Bytes(), prevIndex + entries.Count + 1));
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (prevIndex < 0 || commitIndex < 0 || entries.Count == 0 || entries[0].Index != prevIndex + 1)
        {
            throw new MalformedMessageException($"invalid append event: {entries.Count} entries after index {prevIndex}, commit index {commitIndex}");
        }

        return new LogEvent.EntriesAppended(prevIndex, entries.DrainToImmutable(), commitIndex);
    }

    private static LogEvent.TermAndVoteChanged FromProto(Protos.TermAndVoteChanged e) => e.Term <= 0
        ? throw new MalformedMessageException($"term {e.Term}")
        : new LogEvent.TermAndVoteChanged(e.Term, new MemberId(e.Vote));

    private static LogSnapshot FromProto(Protos.LogSnapshot s) => s.Term < 0 || s.CommitIndex < 0
        ? throw new MalformedMessageException($"invalid snapshot event: term {s.Term}, commit index {s.CommitIndex}")
        : new LogSnapshot(CheckpointManifestCodec.FromProto(s.Manifest), s.Term, new MemberId(s.Vote), s.CommitIndex);
}
