using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Corrupt files: a torn tail is repaired; other corruption fails start-up with the file name and position.</summary>
public sealed class CorruptionSpec
{
    [Fact]
    public async Task Changed_byte_in_the_log_is_refused_with_file_and_offset()
    {
        using var node = new Node();
        await FillAsync(node);
        string log = Directory.EnumerateFiles(Path.Combine(node.MemberDir, "wal"), "*.wal").Order(StringComparer.Ordinal).First();
        Flip(log, offset: 200);

        await RefusedAsync(node, log, "is corrupt at offset");
    }

    [Fact]
    public async Task Changed_byte_in_a_segment_is_refused_with_file_and_offset()
    {
        using var node = new Node();
        await FillAsync(node);
        string segment = Directory.EnumerateFiles(Path.Combine(node.MemberDir, "segments")).Order(StringComparer.Ordinal).First();
        Flip(segment, offset: 100);

        await RefusedAsync(node, segment, "offset");
    }

    [Fact]
    public async Task Byte_that_the_disk_changed_behind_a_summary_stops_a_sole_member_once_and_is_then_refused()
    {
        using var node = new Node();
        string segment = Path.Combine(node.MemberDir, "segments", "0000000000000001.seg");
        string marker = Path.Combine(node.MemberDir, "segments", "unverified");
        await using (ServerRun first = await node.ServeAsync("--snapshot-count", "5"))
        {
            await Poll.UntilAsync("a summary", TimeSpan.FromMinutes(3), async () =>
            {
                await node.PutAsync("key", new string('v', 1 << 20));
                return new FileInfo(segment + ".summary") is { Exists: true, Length: > 0 };
            });
            await first.EndAsync();
        }

        await using (ServerRun second = await node.ServeAsync())
        {
            await second.EndAsync();
            Assert.False(File.Exists(marker));
        }

        DateTime written = File.GetLastWriteTimeUtc(segment);
        Flip(segment, offset: 100);
        File.SetLastWriteTimeUtc(segment, written);
        await RefusedAsync(node, segment, "offset", "--force-new-cluster");
        await File.WriteAllTextAsync(marker, "");
        await RefusedAsync(node, segment, "offset");
        File.Delete(marker);

        await using ServerRun unaware = await ServerRun.ToEndAsync(node.Arguments());
        Assert.True(File.Exists(marker), unaware.Log);
        Assert.Contains("--data-dir NEW_DIR", unaware.Errors[^1], StringComparison.Ordinal);
        await RefusedAsync(node, segment, "offset");
    }

    [Fact]
    public async Task Changed_byte_in_the_only_checkpoint_is_refused_with_file_and_offset()
    {
        using var node = new Node();
        await FillAsync(node);
        string[] checkpoints = Directory.GetFiles(Path.Combine(node.MemberDir, "snap"));
        foreach (string checkpoint in checkpoints)
        {
            Flip(checkpoint, offset: new FileInfo(checkpoint).Length / 2);
        }

        string newest = checkpoints.Order(StringComparer.Ordinal).Last();
        ServerRun run = await RefusedAsync(node, newest, "is corrupt at offset 16");
        Assert.Contains($"etcdutl snapshot restore {node.DataDir} --data-dir NEW_DIR", run.Errors[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Torn_tail_of_the_log_is_cut_off_and_reported()
    {
        using var node = new Node();
        await FillAsync(node, "--snapshot-count", "1000000");
        string log = Directory.EnumerateFiles(Path.Combine(node.MemberDir, "wal"), "*.wal").Order(StringComparer.Ordinal).Last();
        Zero(log, LastWrittenByte(log) - 20);

        await using ServerRun run = await node.ServeAsync();
        Assert.Contains(run.Errors, line => line.Contains("\"warn\"", StringComparison.Ordinal) && line.Contains(log, StringComparison.Ordinal));
        Assert.NotEmpty(await node.ContentAsync());
    }

    private static async Task FillAsync(Node node, params string[] more)
    {
        string[] flags = more.Length > 0 ? more : ["--snapshot-count", "20"];
        await using ServerRun run = await node.ServeAsync([.. flags, "--log-level", "info"]);
        for (int i = 0; i < 30; i++)
        {
            await node.PutAsync($"key-{i:d2}", new string('v', 100));
        }

        if (more.Length == 0)
        {
            await run.WaitForLineAsync("saved snapshot");

            // The log is trimmed after the snapshot; that has finished once a later write completes.
            await node.PutAsync("later", "v");
        }

        await run.KillAsync();
    }

    private static async Task<ServerRun> RefusedAsync(Node node, string file, string reason, params string[] more)
    {
        await using ServerRun run = await ServerRun.ToEndAsync(node.Arguments(more));
        Assert.True(await run.ExitCodeAsync() == 1, run.Log);
        string line = run.Errors[^1];
        Assert.StartsWith("actor-etcd: ", line, StringComparison.Ordinal);
        Assert.Contains(file, line, StringComparison.Ordinal);
        Assert.Contains(reason, line, StringComparison.Ordinal);
        Assert.DoesNotContain(run.Errors, other => other.Contains("\"error\"", StringComparison.Ordinal));
        Assert.DoesNotContain("failed to repair", run.Log, StringComparison.Ordinal);
        Assert.Empty(run.Output);
        return run;
    }

    private static void Flip(string file, long offset)
    {
        using FileStream stream = File.Open(file, FileMode.Open);
        stream.Position = offset;
        int value = stream.ReadByte();
        stream.Position = offset;
        stream.WriteByte((byte)(value ^ 0x55));
    }

    // Zeroes the rest of the record to simulate a torn write.
    private static void Zero(string file, long from)
    {
        using FileStream stream = File.Open(file, FileMode.Open);
        stream.Position = from;
        stream.Write(new byte[64]);
    }

    // Finds the last non-zero byte, because WAL segments are preallocated with zeros.
    private static long LastWrittenByte(string file)
    {
        byte[] content = File.ReadAllBytes(file);
        return content.AsSpan().LastIndexOfAnyExcept((byte)0);
    }
}
