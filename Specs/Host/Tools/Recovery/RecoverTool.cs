using System.Text;
using System.Text.Json;
using ActorEtcd.Host.Tools.Recovery;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>Runs <c>actor-etcd recover</c> in-process.</summary>
internal static class RecoverTool
{
    public static Task<EtcdctlResult> RunAsync(params string[] arguments) => RunAsync([], arguments);

    public static async Task<EtcdctlResult> RunAsync(byte[] input, params string[] arguments)
    {
        using var stream = new MemoryStream(input);
        return await BackupTool.CaptureAsync(stream, console => RecoverCommand.RunAsync(arguments, console));
    }

    public static JsonElement Report(this EtcdctlResult result)
    {
        Assert.True(result.Output.StartsWith('{'), result.All);
        return JsonElement.Parse(result.Output);
    }

    /// <summary>The content of a data directory, which must be complete.</summary>
    public static (string[] Keys, StoreView View) Read(string directory, string? wal = null)
    {
        var (applier, losses) = Restored.Read(new ImportPaths(directory, wal));
        Assert.Empty(losses);
        var all = applier.Store.View.Range(new RangeRequest { Key = new byte[1], RangeEnd = new byte[1] }).Kvs;
        return ([.. all.Select(static kv => Encoding.UTF8.GetString(KeyValue.Parse(kv.Span).Key))], applier.Store.View);
    }

    /// <summary>The names and checksums of all files below a directory.</summary>
    public static string[] Fingerprint(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .Select(file => $"{Path.GetRelativePath(directory, file)} {Crc32C.Compute(File.ReadAllBytes(file))}")
            .Order(StringComparer.Ordinal),
    ];
}
