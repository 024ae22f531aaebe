using ActorEtcd.Client;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Processes.Host.Member.Lifecycle;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Import;

/// <summary>Conversion at start-up, and restore, survive a crash or an error at every step.</summary>
public sealed class EtcdConversionSpec(StoppedEtcd etcd) : IClassFixture<StoppedEtcd>
{
    public static TheoryData<string> Layouts => ImportLayout.Kinds;

    [Theory]
    [MemberData(nameof(Layouts))]
    public void Conversion_that_crashed_at_any_step_is_completed_by_the_next_start(string kind)
    {
        for (var step = 1; ; step++)
        {
            using var layout = EtcdIn(kind);
            var originals = layout.Contents().Select(Path.GetFileName).ToHashSet();
            var hasCrashed = Fails(() => Convert(layout, ImportLayout.FailAt(step, isCrash: true)));

            // A second crash, somewhere in the rollback.
            Fails(() => Convert(layout, ImportLayout.FailAt(1 + (step % 7), isCrash: true)));
            Convert(layout);
            Assert.Equal(1, KeysIn(layout));
            Assert.Superset(originals, layout.Contents().Select(Path.GetFileName).ToHashSet());
            if (!hasCrashed)
            {
                Assert.True(step > 10);
                return;
            }
        }
    }

    [Fact]
    public void Conversion_that_fails_at_any_step_before_the_commit_leaves_etcds_directory_as_it_was()
    {
        using var layout = EtcdIn("wal outside");
        var before = layout.Contents();
        var step = 1;
        for (; Fails(() => Convert(layout, ImportLayout.FailAt(step, isCrash: false))) && !layout.Paths.IsCommitted; step++)
        {
            Assert.Equal(before, layout.Contents());
        }

        Assert.True(step > 10);
    }

    [Theory]
    [MemberData(nameof(Layouts))]
    public void Restore_that_crashed_at_any_step_does_not_start_and_can_be_repeated(string kind)
    {
        for (var step = 1; ; step++)
        {
            using var layout = new ImportLayout(kind);
            var fresh = layout.Contents();
            var options = Restored.OptionsFor(layout.For(etcd.Settings), etcd.Snapshot) with { WalDirectory = layout.Paths.Wal };
            var hasCrashed = Fails(() => SnapshotRestore.Run(options, beforeStep: ImportLayout.FailAt(step, isCrash: true)));
            if (!layout.Paths.IsCommitted)
            {
                if (!fresh.SequenceEqual(layout.Contents()))
                {
                    AssertRefused(layout, "has not finished");
                }

                SnapshotRestore.Run(options);
            }

            Convert(layout);
            Assert.Equal(1, KeysIn(layout));
            if (!hasCrashed)
            {
                Assert.True(step > 10);
                return;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_that_etcd_took_after_a_failed_conversion_are_served(bool byFirstRelease)
    {
        using var layout = EtcdIn("wal on a volume");
        if (byFirstRelease)
        {
            LeaveLegacyConversion(layout);
        }
        else
        {
            var backup = ImportTransaction.BackupIn(layout.Paths.Wal);
            Assert.True(Fails(() => Convert(layout, () => _ = Directory.Exists(backup) ? throw new IOException("injected") : 0)));
            Assert.NotEmpty(Directory.GetFiles(layout.Paths.Segments));
        }

        await using (var again = new EtcdProcess(layout.For(etcd.Settings)))
        {
            await again.StartAndWaitAsync();
            Assert.Contains("running etcd uses it", Assert.Throws<EtcdDataException>(() => Convert(layout)).Message, StringComparison.Ordinal);
            (await Etcdctl.RunAsync(again.Endpoint, "put", "late", "1")).Succeeded();
            await again.KillAsync();
        }

        Assert.Equal("k\nv\nlate\n1", await ServedAsync(layout.For(etcd.Settings)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Conversion_that_the_first_release_left_between_its_renames_is_repeated(int renames)
    {
        using var layout = EtcdIn("wal outside");
        LeaveLegacyConversion(layout);
        var paths = layout.Paths;
        (string From, string To)[] moves = [(paths.Wal, paths.KeptWal), (paths.Wal + ".converting", paths.Wal), (paths.Member, paths.KeptMember)];
        Array.ForEach(moves[..renames], static move => Directory.Move(move.From, move.To));
        Convert(layout);
        Assert.Equal(1, KeysIn(layout));
        Assert.Equal([paths.Member, paths.KeptMember], Directory.GetFileSystemEntries(paths.Data).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Snapshot_placed_as_the_database_is_served()
    {
        using var layout = new ImportLayout();
        Directory.CreateDirectory(layout.Paths.Snap);
        File.Copy(etcd.Snapshot, layout.Paths.Database);
        var initial = $"{etcd.Settings.InitialCluster},gone=http://127.0.0.1:{FreePorts.Next()}";
        Assert.Equal("k\nv", await ServedAsync(layout.For(etcd.Settings) with { InitialCluster = initial, ExtraArguments = ["--force-new-cluster"] }));
        Assert.False(File.Exists(layout.Paths.Database));
    }

    [Fact]
    public async Task Embedded_node_on_etcds_directory_serves_its_keys()
    {
        using var layout = EtcdIn("default");
        var system = ActorSystem.Create("application", $"akka.loglevel = OFF\nakka.etcd.data-directory = \"{layout.Paths.Data}\"");
        try
        {
            Assert.Equal("v", (await Etcd.Get(system).GetAsync("k"))?.ToString());
        }
        finally
        {
            await system.Terminate();
        }
    }

    [Fact]
    public void Database_whose_wal_is_elsewhere_is_not_taken_for_a_snapshot()
    {
        using var layout = EtcdIn("default");
        Directory.Move(layout.Paths.Wal, Path.Combine(layout.Root, "elsewhere"));
        AssertRefused(layout, "--wal-dir");
    }

    [Theory]
    [InlineData("default")]
    [InlineData("wal outside")]
    [InlineData("wal on a volume")]
    public void Second_conversion_keeps_the_originals_of_both_even_after_a_crash_at_any_step(string kind)
    {
        for (var step = 1; ; step++)
        {
            using var layout = ConvertedAndRestored(kind);
            var originals = Originals(layout);
            var hasCrashed = Fails(() => Convert(layout, ImportLayout.FailAt(step, isCrash: true)));
            Convert(layout);
            Assert.Equal(1, KeysIn(layout));
            Assert.Equal(originals, Originals(layout));
            Assert.DoesNotContain(layout.Paths.WalFiles, static file => !ImportPaths.IsOurs(file));
            if (!hasCrashed)
            {
                Assert.True(step > 10);
                return;
            }
        }

        // The checksums of etcd's files, with one entry for each copy.
        static string[] Originals(ImportLayout layout) =>
        [
            .. layout.Contents().Select(static line => (File: line[..line.LastIndexOf(' ')], Line: Path.GetFileName(line)))
                .Where(static one => (Path.GetFileName(one.File) == "db" || Path.GetExtension(one.File) == ".wal") && !ImportPaths.IsOurs(one.File))
                .Select(static one => one.Line).Order(StringComparer.Ordinal),
        ];
    }

    [Fact]
    public void Third_conversion_takes_the_next_number()
    {
        using var layout = ConvertedAndRestored("default");
        Convert(layout);
        Directory.Delete(layout.Paths.Member, recursive: true);
        Convert(layout.Holding(etcd.Settings.DataDir));
        Assert.Equal(
            ["member", "member.etcd", "member.etcd.1", "member.etcd.2"],
            Directory.GetDirectories(layout.Paths.Data).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Restored_member_directory_beside_our_own_wal_is_refused()
    {
        using var layout = EtcdIn("wal outside");
        Convert(layout);
        Directory.Delete(layout.Paths.Member, recursive: true);
        File.Copy(etcd.Snapshot, Path.Combine(Directory.CreateDirectory(layout.Paths.Snap).FullName, "db"));
        AssertRefused(layout, "is a write-ahead log of ActorEtcd");
    }

    [Fact]
    public async Task Empty_store_that_etcd_created_in_place_of_the_converted_data_is_refused()
    {
        using var layout = EtcdIn("default");
        Convert(layout);
        Directory.Delete(layout.Paths.Member, recursive: true);
        await using (var mistaken = new EtcdProcess(layout.For(etcd.Settings)))
        {
            await mistaken.StartAndWaitAsync();
            await mistaken.TerminateAsync();
        }

        ImportLayout.Shrink(layout.Paths.Data);
        AssertRefused(layout, $"without keys, but {layout.Paths.KeptMember} from an earlier conversion still exists");
    }

    [Fact]
    public async Task Conversion_killed_after_its_commit_and_undone_by_hand_is_repeated_with_etcds_later_writes()
    {
        using var layout = EtcdIn("default");
        var paths = layout.Paths;
        Assert.True(Fails(() => Convert(layout, () => _ = paths.IsCommitted ? throw new IOException("injected") : 0)));
        MoveFiles(ImportTransaction.BackupIn(paths.Snap), paths.Snap);
        MoveFiles(ImportTransaction.BackupIn(paths.Wal), paths.Wal);
        await using (var again = new EtcdProcess(layout.For(etcd.Settings)))
        {
            await again.StartAndWaitAsync();
            (await Etcdctl.RunAsync(again.Endpoint, "put", "late", "1")).Succeeded();
            await again.KillAsync();
        }

        await LayoutCheckSpec.StartAsync(paths);
        Assert.Equal(2, KeysIn(layout));
    }

    [Theory]
    [InlineData("default", true)]
    [InlineData("wal outside", true)]
    [InlineData("wal outside", false)]
    public async Task Directory_that_went_back_to_etcd_is_refused_by_start_and_salvage_and_can_be_migrated(string kind, bool movesWal)
    {
        using var layout = EtcdIn(kind);
        var paths = layout.Paths;
        Convert(layout);
        MoveFiles(Path.Combine(paths.KeptMember, "snap"), paths.Snap);
        if (movesWal)
        {
            MoveFiles(paths.KeptWal, paths.Wal);
        }

        var before = layout.Contents();
        var command = $"`etcdutl migrate --from {paths.Data} ";
        Assert.Contains(command, await LayoutCheckSpec.RefusalAsync(layout, paths), StringComparison.Ordinal);
        var target = new ImportPaths(Path.Combine(layout.Root, "new"), null);
        foreach (var source in new[] { paths.Data, paths.Database })
        {
            var salvage = Restored.OptionsFor(etcd.Settings, source) with { DataDirectory = target.Data, SourceWalDirectory = paths.Wal, SkipHashCheck = true };
            Assert.Contains(command, Assert.Throws<EtcdDataException>(() => SnapshotRestore.Run(salvage)).Message, StringComparison.Ordinal);
        }

        Assert.Equal(before, layout.Contents());
        using var state = EtcdMemberDirectory.Read(paths.Data, movesWal ? paths.Wal : paths.KeptWal);
        Assert.Equal(1, EtcdMigration.Run(state, target, name: null, static _ => { }).Keys);
    }

    [Fact]
    public void Our_own_data_is_left_alone_even_beside_a_database()
    {
        using var layout = EtcdIn("default");
        Convert(layout);
        File.Copy(etcd.Snapshot, layout.Paths.Database);
        var before = layout.Contents();
        Convert(layout);
        Assert.Equal(before, layout.Contents());
    }

    private ImportLayout EtcdIn(string kind)
    {
        var layout = new ImportLayout(kind).Holding(etcd.Settings.DataDir);
        File.WriteAllText(Path.Combine(layout.Paths.Wal, "copy.wal"), "stray");
        return layout;
    }

    /// <summary>A converted member whose files a runbook has replaced with a backup of etcd's.</summary>
    private ImportLayout ConvertedAndRestored(string kind)
    {
        var layout = new ImportLayout(kind).Holding(etcd.Settings.DataDir);
        Convert(layout);
        string[] own = [layout.Paths.Member, layout.Paths.Snap, layout.Paths.Segments, layout.Paths.Wal];
        Array.ForEach([.. own.SelectMany(ImportPaths.FilesIn)], File.Delete);
        return layout.Holding(etcd.Settings.DataDir);
    }

    private static void MoveFiles(string from, string to) =>
        Array.ForEach(Directory.GetFiles(from), file => File.Move(file, Path.Combine(to, Path.GetFileName(file)), overwrite: true));

    private static void LeaveLegacyConversion(ImportLayout layout)
    {
        using var state = EtcdMemberDirectory.Read(layout.Paths.Data, layout.Paths.Wal);
        var staging = new ImportPaths(layout.Paths.Member + ".converting", layout.Paths.Wal + ".converting");
        EtcdMigration.Run(state, staging, name: null, static _ => { });
        Directory.Move(staging.Member, layout.Paths.Member + ".converted");
    }

    private static void Convert(ImportLayout layout, Action? beforeStep = null) =>
        new EtcdConversion(layout.Paths, "default", static () => throw new InvalidOperationException("not a snapshot"), static _ => { })
        {
            BeforeStep = beforeStep,
        }.Run();

    private static void AssertRefused(ImportLayout layout, string reason)
    {
        var before = layout.Contents();
        Assert.Contains(reason, Assert.Throws<EtcdDataException>(() => Convert(layout)).Message, StringComparison.Ordinal);
        Assert.Equal(before, layout.Contents());
    }

    private static int KeysIn(ImportLayout layout)
    {
        Assert.True(layout.Paths.IsCommitted && !layout.Paths.IsMarked && !File.Exists(layout.Paths.Database));
        var (applier, losses) = Restored.Read(layout.Paths);
        Assert.Empty(losses);
        return applier.Store.View.KeyCount;
    }

    private static bool Fails(Action action)
    {
        try
        {
            action();
            return false;
        }
        catch (IOException failure) when (failure.Message == "injected")
        {
            return true;
        }
    }

    private static async Task<string> ServedAsync(MemberSettings settings)
    {
        await using var server = new ActorEtcdProcess(settings);
        await server.StartAndWaitAsync();
        return (await Etcdctl.RunAsync(server.Endpoint, "get", "", "--prefix")).Succeeded();
    }
}
