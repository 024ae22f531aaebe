using System.Diagnostics;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>The executable of the previous release, built once from the git history into <c>.cache</c>.</summary>
internal static class OldRelease
{
    public const string Version = "0.8.0";

    private const string Commit = "484b87ef";

    private static readonly Lazy<Task<string>> Binary
        = new(static () => SpecEnvironment.OldBinary is { } given ? Task.FromResult(given) : BuildAsync(Commit));

    public static Task<string> BinaryAsync() => Binary.Value;

    private static async Task<string> BuildAsync(string commit)
    {
        string cache = Path.Combine(Repository.Root, ".cache", $"release-{commit}");
        if (!Directory.Exists(cache))
        {
            // Outside the repository, whose build settings and source rules must not apply to the old sources.
            using var source = new TempDir();
            string archive = Path.Combine(source.Path, "source.tar");
            await RunAsync(Repository.Root, "git", "archive", "--output", archive, commit);
            await RunAsync(source.Path, "tar", "-xf", archive);

            // It keeps its own version of .NET, of which the machine may have neither the SDK nor the runtime.
            File.Delete(Path.Combine(source.Path, "global.json"));
            await RunAsync(
                source.Path, "dotnet", "build", "Host/Host.csproj", "-c", "Release", "-o", cache + ".partial",
                "--self-contained", "--use-current-runtime", "-p:LangVersion=14", "-p:TreatWarningsAsErrors=false",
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
            $"cannot build the previous release; fetch the full git history. {program}: {string.Concat(output)}");
    }
}
