using System.Collections.Immutable;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Cluster;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Disasters;

/// <summary>One member of a pair fails, and the other continues alone until it fails too.</summary>
internal sealed class PairLife(string root, Random random)
{
    private readonly List<Remnant> _remnants = [];

    public ImmutableDictionary<string, long> Acknowledged { get; private set; } = [];

    private string Archive => Path.Combine(root, "backup");

    public async Task<List<Remnant>> RunAsync()
    {
        var hocon = Path.Combine(root, "small-wal.conf");
        await File.WriteAllTextAsync(hocon, "akka.persistence.journal.etcd-wal.segment-bytes = 65536");
        await ServerPair.RunAsync(
            LiveAsync, $"--backup-url={Archive}", $"--hocon-file={hocon}", $"--snapshot-count={random.Next(8, 30)}");
        return _remnants;
    }

    private async Task LiveAsync(ServerPair pair)
    {
        var (outdated, holder) = random.Next(2) == 0 ? (pair.First, pair.Second) : (pair.Second, pair.First);
        await WriteAsync(holder);
        _remnants.Add(new Remnant(await holder.SaveSnapshotAsync(root), SourceKind.Snapshot, Acknowledged));
        await pair.UntilProtectedAsync();
        await CrashAsync(outdated);

        await WriteAsync(holder);
        await holder.UntilArchivedAsync(Acknowledged.Values.Max());
        _remnants.Add(new Remnant(Archive, SourceKind.Timeline, Acknowledged));
        await WriteAsync(holder);
        await CrashAsync(holder);
    }

    private async Task WriteAsync(MemberProcess member)
    {
        for (var left = random.Next(5, 15); left > 0; left--)
        {
            var key = $"{Era.Early}/{Acknowledged.Count}";
            Acknowledged = Acknowledged.Add(key, await ServerPair.PutAsync(member, key));
        }
    }

    private async Task CrashAsync(MemberProcess member)
    {
        await member.KillAsync();
        var copy = Path.Combine(root, member.Settings.Name);
        await DirectoryCopy.MakeAsync(member.Settings.DataDir, copy);
        _remnants.Add(new Remnant(copy, SourceKind.Directory, Acknowledged));
    }
}
