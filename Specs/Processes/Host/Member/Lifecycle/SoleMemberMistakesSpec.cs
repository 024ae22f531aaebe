using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>Whatever is done to its files, a sole member serves every acknowledged write, or refuses and changes nothing.</summary>
public sealed class SoleMemberMistakesSpec(SoleMemberHistory history, ITestOutputHelper output) : IClassFixture<SoleMemberHistory>
{
    private MemberProcess Server => history.Server;

    private string DataDir => Server.Settings.DataDir;

    /// <summary>At full length: every mistake, every pair, every subset of files deleted, and random longer combinations.</summary>
    [Theory]
    [InlineData(8)]
    [InlineData(40)]
    [InlineData(78)]
    public async Task Member_after_any_mistakes_serves_every_write_or_refuses(int keys)
    {
        int seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        var (own, older) = keys switch { 8 => (history.Young, null), 40 => (history.Stopped, history.Young), _ => (history.Killed, (DirectoryImage?)history.Stopped) };
        var others = new Dictionary<string, DirectoryImage> { ["another cluster"] = history.OtherCluster, ["a cluster with the same ids"] = history.SameIds };
        if (older is not null)
        {
            others["an older copy"] = older;
        }

        Mistake[] all = Mistake.AllOf(own, others);
        Mistake[][] cases =
        [
            .. all.SelectMany((first, i) => all[i..].Select(second => new[] { first, second })),
            .. Enumerable.Range(1, (1 << own.DataFiles.Length) - 2).Select(mask => own.DataFiles.Where((_, bit) => ((mask >> bit) & 1) == 1).Select(Mistake.Delete).ToArray()),
            .. Enumerable.Range(0, 500).Select(_ => random.GetItems(all, random.Next(3, 7))),
        ];
        random.Shuffle(cases);
        var seen = new HashSet<string>();
        int served = 0;
        foreach (Mistake[] mistakes in cases.Take(SpecEnvironment.Length(brief: 60, full: cases.Length)))
        {
            DirectoryImage image = mistakes.Aggregate(own, static (image, mistake) => mistake.Apply(image));
            if (!IsBeyondDetection(own, image, others.Values) && seen.Add(string.Concat(image.Fingerprint)) && await Workload.RefusalAsync(Server, image) is null)
            {
                served++;
                await AssertServesAsync(keys, $"seed {seed}: {string.Join(", ", mistakes.Select(static mistake => mistake.Name))}");
            }
        }

        output.WriteLine($"seed {seed}: {seen.Count} states, {served} served");
    }

    [Fact]
    public async Task Identity_file_or_newest_wal_file_deleted_or_truncated_is_refused()
    {
        foreach (DirectoryImage own in new[] { history.Young, history.Stopped, history.Killed })
        {
            string[] needed = ["metadata.json", "members", .. own.DataFiles.Where(static name => name.StartsWith("wal/", StringComparison.Ordinal)).TakeLast(1)];
            foreach (Mistake mistake in Mistake.AllOf(own, new Dictionary<string, DirectoryImage>()).Where(mistake => needed.Any(mistake.Name.Contains)))
            {
                Assert.True(await Workload.RefusalAsync(Server, mistake.Apply(own)) is not null, mistake.Name);
            }
        }
    }

    [Fact]
    public async Task Older_log_and_metadata_beside_newer_segments_are_refused() => Assert.Contains(
        "which is newer than the write-ahead log",
        await Workload.RefusalAsync(Server, history.Stopped.Take("segments/", history.Killed)),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Wal_and_checkpoints_deleted_are_refused(bool isOfFirstRelease)
    {
        foreach (DirectoryImage own in new[] { history.Young, history.Killed })
        {
            own.Write(DataDir);
            using (var data = StoredFiles.OpenDirectory(DataDir))
            {
                data.UpdateMetadata(metadata => isOfFirstRelease ? metadata with { Mark = null } : metadata);
            }

            DirectoryImage image = DirectoryImage.Read(DataDir).Without("wal/0").Without("snap/");
            Assert.Contains("its write-ahead log is not in", await Workload.RefusalAsync(Server, image), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Wal_of_a_cluster_with_the_same_ids_is_refused_with_advice_to_check_the_flag() => Assert.Contains(
        "is not the log that this member wrote. Start the member with the --wal-dir",
        await Workload.RefusalAsync(Server, history.Stopped.Take("wal/", history.SameIds)),
        StringComparison.Ordinal);

    [Fact]
    public void Salvage_with_wal_files_of_a_cluster_with_the_same_ids_takes_none_of_their_writes()
    {
        string[] foreign = [.. history.SameIds.DataFiles.Where(static name => name.StartsWith("wal/", StringComparison.Ordinal))];
        DirectoryImage[] images =
        [
            history.Stopped.Take("wal/", history.SameIds),
            .. foreign.Select(name => history.Stopped.Take(name[..name.IndexOf('-', StringComparison.Ordinal)], history.SameIds)),
        ];
        foreach (DirectoryImage image in images)
        {
            image.Write(DataDir);
            var (applier, losses) = Restored.Read(new ImportPaths(DataDir, null));
            Assert.DoesNotContain(applier.Store.View.Records(), static record => record.Record.Span.IndexOf("xxxxxxxx"u8) >= 0);
            Assert.True(losses.Count > 0 || applier.Store.View.KeyCount == 40);
        }
    }

    [Fact]
    public void Salvage_after_the_first_release_quarantined_the_marked_log_is_complete()
    {
        history.SameIds.Take("metadata.json", history.Stopped).With("damaged-1/snap/old", [1]).Write(DataDir);
        var (applier, losses) = Restored.Read(new ImportPaths(DataDir, null));
        Assert.Empty(losses);
        Assert.Equal(50, applier.Store.View.KeyCount);
    }

    [Fact]
    public void Salvage_of_a_checkpoint_without_users_does_not_warn_that_authentication_was_on()
    {
        history.Stopped.Without("wal/").Write(DataDir);
        var losses = Restored.Read(new ImportPaths(DataDir, null)).Losses;
        Assert.NotEmpty(losses);
        Assert.DoesNotContain(losses, static loss => loss.Contains("AUTHENTICATION", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Stray_files_are_ignored_and_kept()
    {
        string[] strays =
        [
            .. history.Killed.DataFiles.SelectMany(static name => new[]
            {
                Path.Combine(Path.GetDirectoryName(name)!, "._" + Path.GetFileName(name)),
                name + "~",
                Path.ChangeExtension(name, ".orig" + Path.GetExtension(name)),
            }),
            "wal/lost+found/#12", "snap/notes.tmp", "segments/bad.seg", "segments/.DS_Store",
        ];
        strays.Aggregate(history.Killed, static (image, name) => image.With(name, [1, 2, 3])).Write(DataDir);
        await AssertServesAsync(78, "stray files");
        Assert.Empty(strays.Except(DirectoryImage.Read(DataDir).Files.Keys));
    }

    [Fact]
    public async Task Directory_on_which_etcd_was_started_is_served_and_never_converted()
    {
        history.Killed.Write(DataDir);
        await using (var etcd = new EtcdProcess(Server.Settings with { ExtraArguments = [] }))
        {
            etcd.Start();
            Assert.NotEqual(0, await etcd.WaitForExitAsync());
        }

        DirectoryImage after = DirectoryImage.Read(DataDir);
        Assert.Contains("snap/db", after.Files.Keys);
        await AssertServesAsync(78, "one start of etcd");
        Assert.DoesNotContain("snap/db", DirectoryImage.Read(DataDir).Files.Keys);
        Assert.Contains("metadata.json is missing", await Workload.RefusalAsync(Server, after.Without("me")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Snapshot_placed_beside_the_members_own_data_is_refused() => Assert.Contains(
        "next to the member's own data", await Workload.RefusalAsync(Server, history.Killed.With("snap/db", new byte[4096 + 32])), StringComparison.Ordinal);

    // The documented limits: nothing is left, or the high-water mark was replaced together with the WAL that it vouches for.
    // Or the whole log is that of a cluster with the same ids and begins after the mark, exactly as if release 0.1.0 had run here.
    private bool IsBeyondDetection(DirectoryImage own, DirectoryImage image, IEnumerable<DirectoryImage> others) =>
        image.DataFiles.Length == 0
        || (own == history.Young && HasLogOf(history.SameIds, image))
        || (others.Any(other => other.Below("metadata.json").SequenceEqual(image.Below("metadata.json"))) && !own.Below("wal/").SequenceEqual(image.Below("wal/")));

    /// <summary>A checkpoint and every WAL file are the source's. A start ignores other members' checkpoints.</summary>
    private static bool HasLogOf(DirectoryImage source, DirectoryImage image) =>
        FilesOf(image, ".snap").Intersect(FilesOf(source, ".snap")).Any()
        && FilesOf(image, ".wal") is [_, ..] wal && !wal.Except(FilesOf(source, ".wal")).Any();

    private static byte[][] FilesOf(DirectoryImage image, string extension) =>
        [.. image.DataFiles.Where(name => Path.GetExtension(name) == extension).Select(name => image.Files[name])];

    private async Task AssertServesAsync(int keys, string what)
    {
        await using var server = new ActorEtcdProcess(Server.Settings);
        Exception? failure = await Record.ExceptionAsync(server.StartAndWaitAsync);
        Assert.True(failure is null, $"{what}: {failure?.Message}");
        await Workload.AssertServesAsync(server, keys, what);
    }
}
