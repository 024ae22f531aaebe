using System.Buffers;
using System.Buffers.Binary;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Log;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Persistence.Snapshots;
using ActorEtcd.Specs.Persistence.Journal;
using ActorEtcd.Store;
using Akka.Persistence;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Start-up and a WAL on files in memory.</summary>
internal static class MemoryMember
{
    public static MemberStart Start(IWalFileSystem files, StartupSettings settings, params PeerMemberList[] peers)
    {
        var data = DataDirectory.Lock(files, settings.DataDirectory, settings.WalDirectory);
        return StartActions.Apply(data, settings, StartDecider.Decide(settings, DirectoryInspector.Inspect(data), peers));
    }

    /// <summary>The path of a member's file, as this system spells it.</summary>
    public static string PathOf(string name) => Path.GetFullPath($"/data/member/{name}");

    public static DirectoryState Inspect(MemoryFileSystem files)
    {
        using var data = DataDirectory.Lock(files.Copy(), ExampleCluster.New.DataDirectory);
        return DirectoryInspector.Inspect(data);
    }

    /// <summary>Opens the WAL, appends records of which three fill a file, and closes it.</summary>
    public static void Write(MemberStart start, int records, bool keepsMark = true)
    {
        using WalWriter wal = OpenWal(start, keepsMark);
        for (int i = 0; i < records; i++)
        {
            wal.AppendBatch(new string('r', 250));
        }
    }

    /// <summary>Appends records, takes a checkpoint, and keeps only the newest file.</summary>
    /// <returns>What a kill then leaves.</returns>
    public static MemoryFileSystem WriteAndTrim(MemberStart start, int records, string content)
    {
        using WalWriter wal = OpenWal(start, keepsMark: true);
        for (int i = 0; i < records; i++)
        {
            wal.AppendBatch(content);
        }

        // It covers no event, so that any WAL continues it, and only the mark can tell them apart.
        string checkpoint = WriteCheckpoint(start, StoreManifest.Empty, coveredEvents: 0);
        start.Directory.HighWaterMark.CheckpointSaved(checkpoint, start.Directory.Files.ReadAll(checkpoint));
        WalHarness.Finish(wal.TrimAsync(wal.ActiveSegment), "the trim");
        return ((MemoryFileSystem)start.Directory.Files).Copy();
    }

    /// <summary>Writes the beginning of the Raft log as the journal does, each entry as an event of its own.</summary>
    /// <param name="owner">Whose log it is; by default the member's.</param>
    public static void WriteLog(MemberStart start, IEnumerable<LogEntry> entries, MemberId? owner = null)
    {
        using WalWriter wal = OpenWal(start, keepsMark: true);
        foreach (LogEntry entry in entries)
        {
            var appended = new LogEvent.EntriesAppended(entry.Index - 1, [entry], entry.Index);
            var payload = new byte[sizeof(int) + LogEventCodec.Size(appended)];
            BinaryPrimitives.WriteInt32LittleEndian(payload, payload.Length - sizeof(int));
            LogEventCodec.Write(payload.AsSpan(sizeof(int)), appended);

            var flushed = new PendingFlush(WalThreads.Instance);
            using (var append = wal.BeginAppend())
            {
                // One event without flags; no reader here needs its serializer id.
                var output = append.BeginRecord();
                WalVarint.WriteText(output, LogActor.PersistenceIdOf(owner ?? start.Self));
                output.Write<byte>([1, 0]);
                WalVarint.Write(output, (ulong)entry.Index);
                WalVarint.Write(output, 0);
                WalVarint.WriteText(output, LogEventCodec.ManifestOf(appended));
                output.Write<byte>(payload);
                append.EndRecord(WalRecordTypes.Events);
                append.Commit(flushed);
            }

            WalHarness.Finish(flushed.Task, "an entry to be durable");
        }
    }

    /// <summary>Records, as the journal does after a checkpoint, that the owner's first events are deleted.</summary>
    public static void WriteDeletion(MemberStart start, MemberId owner, long deletedTo)
    {
        using WalWriter wal = OpenWal(start, keepsMark: true);
        var flushed = new PendingFlush(WalThreads.Instance);
        var append = wal.BeginAppend();
        WalEventCodec.WriteDeletion(ref append, new(LogActor.PersistenceIdOf(owner), deletedTo, Highest: deletedTo));
        append.Commit(flushed);
        append.Dispose();
        WalHarness.Finish(flushed.Task, "a deletion to be durable");
    }

    /// <returns>The path of a checkpoint that covers the whole log.</returns>
    public static string WriteCheckpoint(MemberStart start, StoreManifest store, int? coveredEvents = null)
    {
        int index = start.Entries.Length;
        var voters = RaftConfiguration.OfVoters(start.Known.Members.Keys);
        var snapshot = new LogSnapshot(new(index, 1, voters, store, Bytes.Empty), 1, MemberId.None, index);
        var payload = new byte[LogEventCodec.Size(snapshot)];
        LogEventCodec.Write(payload, snapshot);
        var metadata = new SnapshotMetadata(
            LogActor.PersistenceIdOf(start.Self), coveredEvents ?? index, DateTime.UnixEpoch);
        string path = SnapshotFile.For(start.Directory.SnapPath, metadata).Path;
        var content = SnapshotCodec.Wrap(0, LogEventCodec.ManifestOf(snapshot), payload);
        DurableFiles.Replace(start.Directory.Files, path, content.Span);
        return path;
    }

    /// <summary>The disk after a kill and after a power cut, before each file operation of the work and after its last.</summary>
    public static List<MemoryFileSystem> CrashesDuring(MemoryFileSystem files, Action work)
    {
        var crashes = new List<MemoryFileSystem>();
        Action<string>? fault = files.Before;
        files.Before = operation =>
        {
            crashes.AddRange(files.Copy(), files.DurableCopy());
            fault?.Invoke(operation);
        };
        work();
        files.Before = fault;
        return [.. crashes, files.DurableCopy()];
    }

    private static WalWriter OpenWal(MemberStart start, bool keepsMark) => WalHarness.Open(WalHarness.Options(start.Directory.Files) with
    {
        Directory = start.Directory.WalPath,
        ClusterId = start.ClusterId,
        MemberId = start.Self.Value,
        HighWaterMark = keepsMark ? start.Directory.HighWaterMark : null,
    });
}
