using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Recovery;

/// <summary>What a recovered cluster does at the arbiter of the pair that it comes from.</summary>
public sealed class ReplacedPairSpec
{
    [Fact]
    [Trait("Category", "Long")]
    public Task Only_a_replacement_deletes_the_old_record_and_only_its_first_start_waits_for_that()
        => ServerPair.RunAsync(async pair =>
        {
            using var root = new TempDir();
            await pair.First.KillAsync();
            await pair.Second.KillAsync();

            await using var copy = await RecoverAsync(pair, root, "copy");
            await copy.StartAndWaitAsync();
            Assert.NotEmpty(await RecordsAsync(pair));

            await pair.Arbiter.KillAsync();
            await using var replacement = await RecoverAsync(pair, root, "replacement");
            var started = replacement.StartAndWaitAsync();
            await Poll.UntilAsync("the wait for the arbiter", ServerPair.Timeout, () => Task.FromResult(
                started.IsCompleted || replacement.LogTail.Contains("arbiter to delete", StringComparison.Ordinal)));
            Assert.False(started.IsCompleted);
            await pair.Arbiter.StartAndWaitAsync();
            await started;
            Assert.Empty(await RecordsAsync(pair));

            await ServerPair.PutAsync(replacement, "served");
            await replacement.TerminateAsync();
            await pair.Arbiter.KillAsync();
            await replacement.StartAndWaitAsync();
        });

    private static async Task<string> RecordsAsync(ServerPair pair)
        => (await Etcdctl.RunAsync(pair.Arbiter.Endpoint, "get", "pairs/", "--prefix")).Succeeded().Trim();

    private static async Task<ActorEtcdProcess> RecoverAsync(ServerPair pair, TempDir root, string purpose)
    {
        var settings = MemberSettings.Alone(root.Path, purpose) with { ExtraArguments = pair.Flags };
        string[] flags = ["--from", pair.First.Settings.DataDir, "--yes", $"--{purpose}"];
        (await RecoverTool.RunAsync([.. flags, .. BackupTool.FlagsOf(settings)])).Succeeded();
        return new ActorEtcdProcess(settings);
    }
}
