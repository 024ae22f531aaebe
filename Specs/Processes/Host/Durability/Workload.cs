using System.Diagnostics;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Durability;

/// <summary>A client that remembers which writes were acknowledged.</summary>
internal sealed class Workload
{
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Null for a deleted key. A key whose last write has an unknown outcome is left out.</summary>
    private readonly Dictionary<string, string?> _acknowledged = [];
    private int _writes;

    /// <summary>Flags that scale the WAL, segments and checkpoints down in their default proportions.</summary>
    public static string[] ScaledTo(int walFileBytes, TempDir dir)
    {
        var hocon = Path.Combine(dir.Path, "small.conf");
        File.WriteAllText(hocon, $"""
            akka.persistence.journal.etcd-wal.segment-bytes = {walFileBytes}
            akka.etcd.apply.checkpoint-bytes = {walFileBytes / 2}
            akka.etcd.store.segment-bytes = {walFileBytes / 4}
            """);
        return ["--hocon-file", hocon];
    }

    public static MemberProcess[] ClusterOf(IEnumerable<MemberSettings> members)
        => [.. MemberSettings.Together(members).Select(static member => new ActorEtcdProcess(member))];

    public static async Task<TResponse> CallAsync<TRequest, TResponse>(MemberProcess member, GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        await using var channel = await member.ConnectAsync();
        return await channel.AsTool().UnaryAsync(method, request, WaitTimeout);
    }

    public static async Task CompactAsync(MemberProcess member)
    {
        var now = await CallAsync(member, EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("any") });
        await CallAsync(member, EtcdMethods.Compact, new CompactionRequest { Revision = now.Header.Revision });
    }

    public static async Task<(int ExitCode, string Errors)> RunToolAsync(string[] arguments, IEnumerable<KeyValuePair<string, string>>? environment = null)
    {
        var start = ActorEtcdProcess.Executable();
        Array.ForEach(arguments, start.ArgumentList.Add);
        foreach (var (name, value) in environment ?? [])
        {
            start.Environment[name] = value;
        }

        start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var tool = Process.Start(start)!;
        try
        {
            var output = await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync()).WaitAsync(WaitTimeout);
            await tool.WaitForExitAsync();
            return (tool.ExitCode, output[1]);
        }
        finally
        {
            tool.Kill();
        }
    }

    public static string[] Restore(string snapshot, MemberSettings member) =>
    [
        "utl", "snapshot", "restore", snapshot, "--data-dir", member.DataDir, "--name", member.Name,
        "--initial-cluster", member.InitialCluster, "--initial-advertise-peer-urls", member.PeerUrl,
    ];

    public async Task PutAsync(MemberProcess member, string key, int bytes = 10, long lease = 0)
    {
        var value = $"{_writes++}".PadRight(bytes, 'v');
        _acknowledged.Remove(key);
        await CallAsync(member, EtcdMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value), Lease = lease });
        _acknowledged[key] = value;
    }

    public Task PutEventuallyAsync(MemberProcess member, string key, int bytes = 10) => Poll.UntilAsync($"a put of {key}", WaitTimeout, async () =>
    {
        await PutAsync(member, key, bytes);
        return true;
    });

    public async Task DeleteAsync(MemberProcess member, string prefix)
    {
        var keys = _acknowledged.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        keys.ForEach(key => _acknowledged.Remove(key));
        await CallAsync(member, EtcdMethods.DeleteRange, new DeleteRangeRequest { Key = ByteString.CopyFromUtf8(prefix), RangeEnd = ByteString.CopyFromUtf8(prefix + "~") });
        keys.ForEach(key => _acknowledged[key] = null);
    }

    public async Task VerifyAsync(MemberProcess member)
    {
        await member.WaitUntilReadyAsync();
        await using var channel = await member.ConnectAsync();
        channel.AsTool();
        foreach (var (key, value) in _acknowledged)
        {
            var read = await channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8(key), Serializable = true }, WaitTimeout);
            Assert.True(value == read.Kvs.SingleOrDefault()?.Value.ToStringUtf8(), $"the acknowledged write of {key} is lost\n{member.LogTail}");
        }
    }
}
