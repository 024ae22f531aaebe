using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Journal;
using ActorEtcd.Specs.Persistence.Journal;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Start-up and a WAL on files in memory.</summary>
internal static class MemoryMember
{
    public static MemberStart Start(MemoryFileSystem files, StartupSettings settings, params PeerMemberList[] peers)
    {
        var data = DataDirectory.Lock(files, settings.DataDirectory, settings.WalDirectory);
        return StartActions.Apply(data, settings, StartDecider.Decide(settings, DirectoryInspector.Inspect(data), peers));
    }

    public static DirectoryState Inspect(MemoryFileSystem files)
    {
        using var data = DataDirectory.Lock(files.Copy(), ExampleCluster.New.DataDirectory);
        return DirectoryInspector.Inspect(data);
    }

    /// <summary>Opens the WAL, appends records of which three fill a file, and closes it.</summary>
    public static void Write(MemberStart start, int records, bool keepsMark = true)
    {
        using WalWriter wal = WalHarness.Open(WalHarness.Options(start.Directory.Files) with
        {
            Directory = start.Directory.WalPath,
            ClusterId = start.ClusterId,
            MemberId = start.Self.Value,
            HighWaterMark = keepsMark ? start.Directory.HighWaterMark : null,
        });
        for (int i = 0; i < records; i++)
        {
            wal.AppendBatch(new string('r', 250));
        }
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
}
