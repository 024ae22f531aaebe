using System.Diagnostics;
using System.IO.Compression;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Repo;

/// <summary>
/// The packages of <c>dotnet pack</c>, as used without a clone of the repository: in a new project and as a tool. What they depend on
/// comes from the folder that the build has filled, or from the machine's own package source. The published program has no part in it,
/// so these run while that is compiled.
/// </summary>
[StartsEarly]
public sealed class PackagesSpec(PackagesSpec.Feed feed) : IClassFixture<PackagesSpec.Feed>
{
    private const string Version = "0.2.0-spec";

    [Fact]
    public void No_assembly_is_in_two_libraries_and_each_has_its_documentation()
    {
        string[] files = [.. new[] { "ActorEtcd", "ActorEtcd.Server", "ActorEtcd.TestKit" }.SelectMany(feed.FilesOf).Where(static file => file.StartsWith("lib/", StringComparison.Ordinal))];
        Assert.Equal(
            [
                "ActorEtcd.Actors.dll", "ActorEtcd.Client.dll", "ActorEtcd.Client.xml", "ActorEtcd.Core.dll", "ActorEtcd.Core.xml",
                "ActorEtcd.Member.dll", "ActorEtcd.Member.xml", "ActorEtcd.Persistence.dll", "ActorEtcd.Server.dll", "ActorEtcd.Server.xml",
                "ActorEtcd.Storage.dll", "ActorEtcd.Storage.xml", "ActorEtcd.TestKit.dll", "ActorEtcd.TestKit.xml",
            ],
            files.Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.All(["ActorEtcd", "ActorEtcd.Server", "ActorEtcd.TestKit", "actor-etcd"], package => Assert.Contains("LICENSE", feed.FilesOf(package)));
    }

    [Fact]
    public void Main_package_has_the_client_with_its_dependencies_and_no_aspnet()
    {
        var description = feed.DescriptionOf("ActorEtcd");
        Assert.Contains("lib/net10.0/ActorEtcd.Client.dll", feed.FilesOf("ActorEtcd"));
        Assert.All(["DnsClient", "Google.Protobuf", "NSec.Cryptography"], id => Assert.Contains($"id=\"{id}\"", description, StringComparison.Ordinal));
        Assert.DoesNotContain("AspNetCore", description, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ActorEtcd.Server")]
    [InlineData("ActorEtcd.TestKit")]
    public void Package_asks_for_the_others_of_the_same_build(string package)
        => Assert.Contains($"id=\"ActorEtcd\" version=\"[{Version}]\"", feed.DescriptionOf(package), StringComparison.Ordinal);

    [Fact]
    public async Task New_project_with_the_package_works_follows_its_configuration_and_finds_its_data_again()
    {
        var project = Path.Combine(feed.Path, "worker");
        await feed.DotnetAsync("new", "console", "-o", project, "--no-restore");
        await feed.DotnetAsync("add", project, "package", "ActorEtcd.Server", "--version", Version, "--no-restore");
        CopySample("Worker", project);
        await CompileSampleOfKitWithAsync(project);
        await feed.DotnetAsync("build", project, "-o", Path.Combine(project, "out"), "--nologo");

        var client = $"http://127.0.0.1:{FreePorts.Next()}";
        int done;
        await using (var first = StartWorker(project, client))
        {
            await SaysAsync(first, "one: piece 1");
            Assert.Equal("OK", (await Etcdctl.RunAsync(client, "put", "config/pace", "20")).Output.Trim());
            await SaysAsync(first, "one: a piece every 20 ms");
            await SaysAsync(first, "one: piece 5");
            Assert.Equal(0, await first.EndAsync());
            done = PiecesOf(first).Max();
        }

        await using var second = StartWorker(project, client);
        await SaysAsync(second, "one: a piece every 20 ms");
        await Poll.UntilAsync("a piece", TimeSpan.FromSeconds(60), () => Task.FromResult(PiecesOf(second).Any()));

        // The first process may have written one more and exited before reporting it.
        Assert.InRange(PiecesOf(second).First(), done + 1, done + 2);
        Assert.Equal(0, await second.EndAsync());
    }

    [LongFact]
    [Trait("Speed", "Slow")]
    public async Task New_test_project_with_the_kit_injects_faults_into_an_application()
    {
        var project = Path.Combine(feed.Path, "torment");
        await feed.DotnetAsync("new", "xunit", "-o", project, "--no-restore");
        await feed.DotnetAsync("add", project, "package", "ActorEtcd.TestKit", "--version", Version, "--no-restore");
        File.Delete(Path.Combine(project, "UnitTest1.cs"));
        CopySample("ChaosTest", project);
        Assert.Contains("Passed!", await feed.DotnetAsync("test", project, "--nologo"), StringComparison.Ordinal);
    }

    [Fact]
    public Task Tool_serves() => InstallAndServeAsync("tools", Version);

    [LongFact]
    [Trait("Speed", "Slow")]
    public async Task Tool_of_packages_that_are_made_of_a_clone_serves()
    {
        var clone = Path.Combine(feed.Path, "clone");
        await using (var git = ServerRun.Start(new ProcessStartInfo("git"), ["clone", "--quiet", new Uri(Repository.Root).AbsoluteUri, clone]))
        {
            Assert.True(await git.ExitCodeAsync() == 0, git.Story());
        }

        await feed.DotnetAsync("pack", clone, "-c", "Release", "-o", Path.Combine(feed.Path, "feed"), $"-p:Version={Version}.clone");
        await InstallAndServeAsync("tools-of-clone", $"{Version}.clone");
    }

    /// <summary>The short form of <see cref="New_test_project_with_the_kit_injects_faults_into_an_application"/>, without a project of its own.</summary>
    private static async Task CompileSampleOfKitWithAsync(string project)
    {
        CopySample("ChaosTest", project);
        var file = Path.Combine(project, "worker.csproj");
        var xunit = typeof(FactAttribute).Assembly.GetName().Version!.ToString(fieldCount: 3);
        await File.WriteAllTextAsync(file, (await File.ReadAllTextAsync(file)).Replace(
            "</Project>",
            $"""
            <ItemGroup>
                <PackageReference Include="ActorEtcd.TestKit" Version="{Version}" />
                <PackageReference Include="xunit" Version="{xunit}" />
              </ItemGroup>
            </Project>
            """,
            StringComparison.Ordinal));
    }

    private static void CopySample(string name, string project)
    {
        foreach (var file in Repository.Files($"Host/Samples/{name}", ".cs"))
        {
            File.Copy(Path.Combine(Repository.Root, file), Path.Combine(project, Path.GetFileName(file)), overwrite: true);
        }
    }

    private static ServerRun StartWorker(string project, string client) => ServerRun.Start(
        new ProcessStartInfo("dotnet", [Path.Combine(project, "out", "worker.dll")]), [$"--clients={client}"], workingDirectory: project);

    private static Task SaysAsync(ServerRun run, string line) => Poll.UntilAsync(
        $"\"{line}\" of\n{run.Story()}", TimeSpan.FromSeconds(60), () => Task.FromResult(run.Output.Contains(line)));

    private static IEnumerable<int> PiecesOf(ServerRun run) => run.Output
        .Where(static line => line.StartsWith("one: piece ", StringComparison.Ordinal))
        .Select(static line => int.Parse(line.Split(' ')[^1], System.Globalization.CultureInfo.InvariantCulture));

    private async Task InstallAndServeAsync(string folder, string version)
    {
        var tools = Path.Combine(feed.Path, folder);
        await feed.DotnetAsync("tool", "install", "actor-etcd", "--version", version, "--tool-path", tools);
        using var node = new Node();
        await using var run = await ServerRun.ServingAsync(new ProcessStartInfo(Path.Combine(tools, "actor-etcd")), node.Arguments(), feed.Path);
        await node.PutAsync("a", "1");
        Assert.Equal(["a=1"], await node.ContentAsync());
    }

    /// <summary>All packages in a folder of their own, and projects that use them beside it.</summary>
    public sealed class Feed : IAsyncLifetime, IDisposable
    {
        private readonly TempDir _dir = new();

        public string Path => _dir.Path;

        public async Task InitializeAsync()
        {
            var configuration = AppContext.BaseDirectory.TrimEnd('/').Split('/')[^2];
            var packages = System.IO.Path.Combine(Path, "feed");
            await DotnetAsync("pack", Repository.Root, "-c", configuration, "--no-build", "-o", packages, $"-p:Version={Version}");
            await File.WriteAllTextAsync(
                System.IO.Path.Combine(Path, "nuget.config"),
                """<configuration><packageSources><add key="packed" value="feed" /></packageSources></configuration>""");
        }

        public Task DisposeAsync() => Task.CompletedTask;

        public void Dispose() => _dir.Dispose();

        public string[] FilesOf(string package)
        {
            using var archive = ZipFile.OpenRead(System.IO.Path.Combine(Path, "feed", $"{package}.{Version}.nupkg"));
            return [.. archive.Entries.Select(static entry => entry.FullName)];
        }

        public string DescriptionOf(string package)
        {
            using var archive = ZipFile.OpenRead(System.IO.Path.Combine(Path, "feed", $"{package}.{Version}.nupkg"));
            using var reader = new StreamReader(archive.GetEntry($"{package}.nuspec")!.Open());
            return reader.ReadToEnd();
        }

        /// <returns>What it said.</returns>
        public async Task<string> DotnetAsync(params string[] arguments)
        {
            var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
            var environment = new Dictionary<string, string>
            {
                // Keep these packages out of the user's NuGet cache.
                ["NUGET_PACKAGES"] = System.IO.Path.Combine(Path, "packages"),
                ["NUGET_FALLBACK_PACKAGES"] = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? System.IO.Path.Combine(home, ".nuget", "packages"),
                ["MSBUILDDISABLENODEREUSE"] = "1",
            };
            await using var run = ServerRun.Start(new ProcessStartInfo("dotnet"), arguments, environment, Path);

            // Beside other specs, compiling the whole solution takes minutes.
            Assert.True(await run.ExitCodeAsync(TimeSpan.FromMinutes(10)) == 0, $"dotnet {string.Join(' ', arguments)}\n{run.Story()}");
            return run.Story();
        }
    }
}
