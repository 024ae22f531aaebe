using System.Diagnostics;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>The server and the tools of release 0.5.0 meet a backup that records cold starts.</summary>
public sealed class BackupRollbackSpec : IDisposable
{
    private readonly TempDir _dir = new();
    private string? _binary;

    private string Url => Path.Combine(_dir.Path, "backup");

    public void Dispose() => _dir.Dispose();

    [LongFact]
    public async Task Release_0_5_0_restores_and_continues_a_timeline_with_cold_and_warm_runs()
    {
        await using var member = Member(retention: "80s");
        await RestartAsync(member, release: null);
        await RestartAsync(member, release: null);
        var revision = await WriteUntilAsync(member, "a warm run", static catalog =>
            catalog is { ColdStarts: [_, ..], Timelines: [{ Slices: [.., { Run.ColdStartTerm: null }] }] });
        await member.TerminateAsync();
        await RunOldToolAsync("verify", Url);
        await AssertOldRestoresAsync(revision);

        await RestartAsync(member, OldRelease.V050);
        await RestartAsync(member, release: null);
        await member.TerminateAsync();

        Assert.Single((await CatalogAsync()).Timelines);
        (await BackupTool.RunAsync("verify", Url)).Succeeded();
    }

    [LongFact]
    public async Task Release_0_5_0_restores_the_branch_beside_a_kept_state_and_deletes_neither()
    {
        await using var member = Member(retention: "1s");
        var kept = await RestartAsync(member, OldRelease.V050);
        await RestartAsync(member, release: null);
        var revision = await WriteUntilAsync(member, "a kept stretch", static catalog =>
            catalog is { ColdStarts: [var start, ..], Timelines: [var own] } && start.Timeline.End != own.End);
        await member.TerminateAsync();
        var before = await CatalogAsync();
        var branch = ObjectNames.IdOf(before.Timelines[0].Slices[0].Run.Run);
        await RunOldToolAsync("verify", Url);
        await AssertOldRestoresAsync(revision, "--timeline", branch);

        await RestartAsync(member, OldRelease.V050);
        await WriteUntilAsync(member, "a new timeline", static catalog => catalog.Timelines.Length == 2);
        await RestartAsync(member, release: null);
        await member.TerminateAsync();

        (await BackupTool.RunAsync("verify", Url)).Succeeded();
        string[] flags = ["--timeline", before.ColdStarts[0].Id, "--data-dir", Path.Combine(_dir.Path, "kept")];
        Assert.Equal(kept, (await BackupTool.RunAsync(["restore", Url, .. flags])).RestoredRevision());
    }

    private static async Task<string> RunOldToolAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(await OldRelease.V050.BinaryAsync());
        await using var tool = new ChildProcess(start, ["utl", "backup", .. arguments]);
        Assert.True(await tool.ExitCodeAsync() == 0, tool.Log);
        return tool.Log;
    }

    private static async Task<long> WriteAsync(MemberProcess member)
    {
        var revision = await member.PutAsync("key", "value");
        await member.UntilArchivedAsync(revision);
        return revision;
    }

    private ActorEtcdProcess Member(string retention) => new(MemberSettings.Alone(_dir.Path) with
    {
        Binary = () => _binary,
        ExtraArguments = ["--backup-url", Url, "--backup-retention", retention],
    });

    private async Task<long> RestartAsync(MemberProcess member, OldRelease? release)
    {
        await (member.IsRunning ? member.TerminateAsync() : Task.CompletedTask);
        _binary = release is null ? null : await release.BinaryAsync();
        await member.StartAndWaitAsync();
        return await WriteAsync(member);
    }

    private async Task<long> WriteUntilAsync(MemberProcess member, string what, Predicate<BackupCatalog> isReached)
    {
        var revision = 0L;
        await Poll.UntilAsync(what, TimeSpan.FromSeconds(180), async () =>
        {
            revision = await WriteAsync(member);
            return isReached(await CatalogAsync());
        });
        return revision;
    }

    private async Task AssertOldRestoresAsync(long revision, params string[] flags)
    {
        var log = await RunOldToolAsync(["restore", Url, "--data-dir", Path.Combine(_dir.Path, "restored"), .. flags]);
        Assert.Matches($"restored .*, revision {revision} at", log);
    }

    private async Task<BackupCatalog> CatalogAsync()
    {
        using var archive = BackupArchive.Open(Url, null);
        return await BackupCatalog.ReadAsync(archive, default);
    }
}
