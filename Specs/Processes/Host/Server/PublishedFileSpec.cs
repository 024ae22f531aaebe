using System.Diagnostics;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>
/// Checks the output of <c>dotnet publish</c>: the executable under test, or else one published to a separate folder without
/// ahead-of-time compilation, which is slow and does not affect these checks.
/// </summary>
public sealed class PublishedFileSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(15);

    [Fact]
    public async Task Copy_of_the_published_file_alone_is_server_and_tools()
    {
        using var dir = new TempDir();
        string published = Path.GetDirectoryName(SpecEnvironment.ActorEtcdBinary) ?? await PublishAsync(dir.Path);
        string bin = Directory.CreateDirectory(Path.Combine(dir.Path, "bin")).FullName;
        string server = Path.Combine(bin, "etcd");
        string tool = Path.Combine(bin, "etcdctl");
        File.Copy(Path.Combine(published, "actor-etcd"), server);
        File.Copy(Path.Combine(published, "etcdctl"), tool);

        Assert.StartsWith("etcd Version: ", await RunAsync(server, "--version"), StringComparison.Ordinal);
        using var node = new Node();
        await using ServerRun run = await ServerRun.ServingAsync(new ProcessStartInfo(server), node.Arguments(), dir.Path);
        Assert.Equal("OK\n", await RunAsync(tool, "--endpoints", node.ClientUrl, "put", "k", "v"));
        Assert.Equal(0, await run.EndAsync());
    }

    private static async Task<string> PublishAsync(string folder)
    {
        string published = Path.Combine(folder, "published");
        await RunAsync(
            "dotnet", "publish", Path.Combine(Repository.Root, "Host"), "-c", "Release", "-o", published,
            "--artifacts-path", Path.Combine(folder, "artifacts"), "-p:PublishReadyToRun=false", "--nologo", "-v", "quiet");
        return published;
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = await process.StandardOutput.ReadToEndAsync().WaitAsync(WaitTimeout);
        await process.WaitForExitAsync().WaitAsync(WaitTimeout);
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {output}{await errors}");
        return output;
    }
}
