using System.Text.RegularExpressions;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>An operator starts etcd on a member's directory, or as its peer. The specs imitate etcd 3.5, which CI does not have.</summary>
public sealed partial class EtcdStartedByMistakeSpec : IDisposable
{
    private readonly Node _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task Refusal_names_the_files_that_etcd_renamed_and_renaming_them_back_loses_nothing()
    {
        string[] before;
        await using (ServerRun first = await _node.ServeAsync("--snapshot-count=3"))
        {
            for (int key = 0; key < 5; key++)
            {
                await _node.PutAsync($"k{key}", "v");
            }

            await first.WaitForLineAsync("saved snapshot");
            before = await _node.ContentAsync();
            await first.EndAsync();
        }

        string snap = Path.Combine(_node.MemberDir, "snap");
        string wal = Directory.GetFiles(Path.Combine(_node.MemberDir, "wal"), "*.wal").Max(StringComparer.Ordinal)!;
        string[] renamed = [.. Directory.GetFiles(snap, "*.snap"), wal];
        Array.ForEach(renamed, static file => File.Move(file, file + ".broken"));
        await File.WriteAllBytesAsync(wal, []);
        await File.WriteAllBytesAsync(Path.Combine(snap, "db"), new byte[16384]);

        await using (ServerRun refused = await ServerRun.ToEndAsync(_node.Arguments()))
        {
            string message = Assert.Single(refused.Errors, static line => line.StartsWith("actor-etcd: ", StringComparison.Ordinal));
            Assert.Equal(renamed.Order(), RenamedFile().Matches(message).Select(static match => match.Groups[1].Value).Order());
        }

        Array.ForEach(renamed, static file => File.Move(file + ".broken", file, overwrite: true));
        await using ServerRun second = await _node.ServeAsync();
        Assert.Equal(before, await _node.ContentAsync());
    }

    [Fact]
    public async Task Peer_that_runs_etcd_is_named_in_the_log()
    {
        await using ServerRun run = await _node.ServeAsync();
        using var http = new HttpClient();

        using HttpResponseMessage response = await http.GetAsync(new Uri($"{_node.PeerUrl}/raft/probing"));

        Assert.Contains("from 127.0.0.1", await run.WaitForLineAsync("it runs etcd"), StringComparison.Ordinal);
    }

    [GeneratedRegex(@"(/\S+)\.broken")]
    private static partial Regex RenamedFile();
}
