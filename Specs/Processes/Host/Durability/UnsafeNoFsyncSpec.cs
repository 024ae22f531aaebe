using System.Diagnostics;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Durability;

public sealed class UnsafeNoFsyncSpec : IDisposable
{
    private readonly Node _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task Member_makes_no_fsync_while_it_serves_and_the_next_normal_run_catches_up_on_them()
    {
        string skipping = Path.Combine(_node.Directory, "skipping.trace");
        await using (ServerRun run = await TraceAsync(skipping, "--unsafe-no-fsync"))
        {
            Assert.Contains(run.Errors, static line => line.Contains("\"warn\"", StringComparison.Ordinal) && line.Contains("UNSAFE", StringComparison.Ordinal));
            string[] atStart = Fsyncs(skipping);
            Assert.NotEmpty(atStart);
            await using EtcdChannel channel = await _node.ConnectAsync();
            for (int i = 0; i < 30; i++)
            {
                await Node.PutAsync(channel, $"k{i:00}", "v");
            }

            await Poll.UntilAsync("a checkpoint", TimeSpan.FromMinutes(1), () => Task.FromResult(Directory.GetFiles(Path.Combine(_node.MemberDir, "snap")).Any(DataFiles.IsCheckpoint)));
            Assert.Equal(atStart, Fsyncs(skipping));
            Assert.Contains("\nactor_etcd_unsafe_no_fsync 1\n", (await _node.GetAsync("/metrics")).Body, StringComparison.Ordinal);
        }

        await Poll.UntilAsync("the killed member to release its directory", TimeSpan.FromMinutes(1), () =>
        {
            StoredFiles.OpenDirectory(_node.DataDir).Dispose();
            return Task.FromResult(true);
        });
        string[] written = [.. Directory.GetFiles(_node.MemberDir, "*", SearchOption.AllDirectories).Where(static path => DataFiles.IsSegment(path) || DataFiles.IsCheckpoint(path))];
        string normal = Path.Combine(_node.Directory, "normal.trace");
        await using ServerRun again = await TraceAsync(normal);
        Assert.Equal(30, (await _node.ContentAsync()).Length);
        Assert.All(written, path => Assert.Contains(Fsyncs(normal), line => line.Contains($"{Path.GetFileName(path)}>", StringComparison.Ordinal)));
        Assert.False(File.Exists(Path.Combine(_node.MemberDir, UnsyncedMarker.FileName)));
        int before = Fsyncs(normal).Length;
        await _node.PutAsync("durable", "v");
        Assert.True(Fsyncs(normal).Length > before);
    }

    [Fact]
    public void Skipping_affects_neither_another_member_in_the_process_nor_the_directory_after_the_run()
    {
        using var skipping = StoredFiles.OpenDirectory(Path.Combine(_node.Directory, "skipping"));
        using var normal = StoredFiles.OpenDirectory(Path.Combine(_node.Directory, "normal"));
        using (new MemberStorage(skipping, static _ => { }, skipsFsync: true))
        using (new MemberStorage(normal, static _ => { }))
        {
            Assert.Equal((false, true), (CallsFsync(skipping), CallsFsync(normal)));
        }

        Assert.True(CallsFsync(skipping));

        // An fsync of a closed file throws.
        static bool CallsFsync(DataDirectory data)
        {
            var file = data.Files.Create(data.PathOf("probe"));
            file.Dispose();
            return Record.Exception(file.FlushData) is ObjectDisposedException;
        }
    }

    private static string[] Fsyncs(string trace) => [.. File.ReadLines(trace).Where(static line => line.Contains("sync(", StringComparison.Ordinal))];

    private Task<ServerRun> TraceAsync(string trace, params string[] flags)
    {
        ProcessStartInfo program = ActorEtcdProcess.Executable();
        var strace = new ProcessStartInfo("strace", ["-f", "--seccomp-bpf", "-y", "-o", trace, "-e", "trace=fsync,fdatasync", program.FileName, .. program.ArgumentList]);
        return ServerRun.ServingAsync(strace, _node.Arguments(["--snapshot-count=10", .. flags]), workingDirectory: null);
    }
}
