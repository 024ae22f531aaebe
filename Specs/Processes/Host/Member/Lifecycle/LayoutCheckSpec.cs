using System.Collections.Immutable;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Processes.Host.Member.Import;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>Data that is not where the flags say is neither taken for an empty directory nor called corrupt.</summary>
public sealed class LayoutCheckSpec(KilledMember dead) : IClassFixture<KilledMember>, IDisposable
{
    private readonly ImportLayout _layout = new ImportLayout().Holding(dead.DataDir);

    private ImportPaths Paths => _layout.Paths;

    [Theory]
    [InlineData("default")]
    [InlineData("default/member")]
    [InlineData("default/member/wal")]
    [InlineData("default/member/snap")]
    [InlineData("default/member/segments")]
    public async Task Dangling_link_is_named_by_start_restore_and_salvage(string name)
    {
        var link = Path.Combine(_layout.Root, name);
        Directory.Delete(link, recursive: true);
        Directory.CreateSymbolicLink(link, Path.Combine(_layout.Root, "unmounted"));
        var member = MemberSettings.Alone(_layout.Root);
        await using var server = new ActorEtcdProcess(member);
        server.Start();
        Assert.Equal(1, await server.WaitForExitAsync());
        string[] messages =
        [
            server.Log,
            (await Assert.ThrowsAsync<DanglingLinkException>(() => StartAsync(Paths))).Message,
            Assert.Throws<DanglingLinkException>(() => SnapshotRestore.Run(Restored.OptionsFor(member, dead.DataDir))).Message,
            Assert.Throws<DanglingLinkException>(() => SnapshotRestore.Run(Restored.OptionsFor(member, Paths.Data) with { DataDirectory = link + ".new" })).Message,
        ];
        Assert.All(messages, message => Assert.Contains($"{link} is a symbolic link to {_layout.Root}/unmounted", message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("member")]
    [InlineData("member/snap")]
    public async Task Data_directory_that_is_too_deep_is_refused_with_the_right_one(string below) => Assert.EndsWith(
        $"--data-dir {Paths.Data}", await RefusalAsync(_layout, new ImportPaths(Path.Combine(Paths.Data, below), null)), StringComparison.Ordinal);

    [Fact]
    public async Task Member_that_has_always_run_too_deep_starts()
    {
        var inner = new ImportPaths(Path.Combine(_layout.Root, "inner"), null);
        await StartAsync(inner);
        Directory.Move(inner.Member, Path.Combine(Paths.Member, "member"));
        await StartAsync(new ImportPaths(Paths.Member, null));
    }

    [Fact]
    public async Task Directory_with_only_the_originals_of_a_conversion_is_refused()
    {
        Directory.Move(Paths.Member, Paths.KeptMember);
        Assert.Contains($"it holds only {Paths.KeptMember}", await RefusalAsync(_layout, Paths), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Paths.Member));
    }

    [Fact]
    public async Task Forgotten_wal_directory_of_a_sole_member_is_reported_without_corruption_or_quorum()
    {
        Directory.Move(Paths.Wal, Path.Combine(_layout.Root, "wal"));
        var refusal = await RefusalAsync(_layout, Paths);
        Assert.Contains("Start the member with the --wal-dir of its last run", refusal, StringComparison.Ordinal);
        Assert.DoesNotMatch("corrupt|quorum", refusal);
    }

    public void Dispose() => _layout.Dispose();

    /// <summary>Runs the start-up of a sole member in this process.</summary>
    internal static async Task StartAsync(ImportPaths paths)
    {
        ImmutableArray<string> urls = ["http://127.0.0.1:2380"];
        var settings = new StartupSettings
        {
            DataDirectory = paths.Data,
            WalDirectory = paths.Wal,
            Name = "default",
            PeerUrls = urls,
            InitialCluster = new Dictionary<string, ImmutableArray<string>> { ["default"] = urls },
        };
        (await new MemberLifecycle(settings).StartAsync()).Dispose();
    }

    /// <summary>The reason of a refusal that changed nothing.</summary>
    internal static async Task<string> RefusalAsync(ImportLayout layout, ImportPaths paths)
    {
        var before = layout.Contents();
        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => StartAsync(paths));
        Assert.Equal(before, layout.Contents());
        return refusal.Message;
    }
}
