using System.Diagnostics;
using ActorEtcd.Specs.Repo;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Cluster;

/// <summary>The executable of release 0.1.0, built once from the git history into <c>.cache</c>.</summary>
internal static class OldRelease
{
    private const string Commit = "41b8a4b";

    private static readonly Lazy<Task<string>> Built = new(BuildAsync);

    public static Task<string> BinaryAsync() => SpecEnvironment.OldBinary is { } binary ? Task.FromResult(binary) : Built.Value;

    private static async Task<string> BuildAsync()
    {
        string cache = Path.Combine(Repository.Root, ".cache", $"release-{Commit}");
        if (!Directory.Exists(cache))
        {
            // Outside the repository, whose build settings and source rules must not apply to the old sources.
            using var source = new TempDir();
            string archive = Path.Combine(source.Path, "source.tar");
            await RunAsync(Repository.Root, "git", "archive", "--output", archive, Commit);
            await RunAsync(source.Path, "tar", "-xf", archive);
            await RunAsync(
                source.Path, "dotnet", "build", "Host/Host.csproj", "-c", "Release", "-o", cache + ".partial",
                "-p:RunAnalyzers=false", "-p:NuGetAudit=false", "--disable-build-servers", "--nologo", "-v", "quiet");
            Directory.Move(cache + ".partial", cache);
        }

        return Path.Combine(cache, "actor-etcd");
    }

    private static async Task RunAsync(string directory, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true, RedirectStandardError = true };
        using Process process = Process.Start(start)!;
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        Assert.True(
            process.ExitCode == 0,
            $"cannot build {Commit}; fetch the full git history or set ACTOR_ETCD_OLD_BINARY. {program}: {string.Concat(output)}");
    }
}
