using System.Diagnostics;
using System.IO.Compression;
using System.Text.Json;
using System.Xml.Linq;
using ActorEtcd.Samples.BoxOffice;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>
/// The packages of <c>dotnet pack</c>, as used without a clone of the repository: in a new project and as a tool. What they depend on
/// comes from the folder that the build has filled, or from the machine's own package source.
/// </summary>
[StartsEarly]
public sealed class PackagesSpec(PackagesSpec.Feed feed) : IClassFixture<PackagesSpec.Feed>
{
    private const string Version = "0.2.0-spec";
    private const string RepositoryUrl = "https://example.com/actor-etcd";
    private const string InstallPage = "docs/embedding/embedding.md";

    private static readonly TimeSpan SampleTimeout = TimeSpan.FromMinutes(4);

    private static readonly string[] Libraries =
    [
        "ActorEtcd", "ActorEtcd.Backup", "ActorEtcd.Client", "ActorEtcd.DistributedLock", "ActorEtcd.Server",
        "ActorEtcd.ServiceDiscovery", "ActorEtcd.TestKit",
    ];

    [Fact]
    public void No_assembly_is_in_two_libraries_and_each_has_its_documentation()
    {
        string[] files = [.. Libraries.SelectMany(feed.FilesOf).Where(static file => file.StartsWith("lib/", StringComparison.Ordinal))];
        Assert.Equal(
            [
                "ActorEtcd.Api.dll", "ActorEtcd.Api.xml", "ActorEtcd.Backup.dll", "ActorEtcd.Backup.xml",
                "ActorEtcd.Client.dll", "ActorEtcd.Client.xml", "ActorEtcd.Core.dll", "ActorEtcd.Core.xml",
                "ActorEtcd.DistributedLock.dll", "ActorEtcd.DistributedLock.xml",
                "ActorEtcd.Member.dll", "ActorEtcd.Member.xml", "ActorEtcd.Primitives.dll", "ActorEtcd.Primitives.xml",
                "ActorEtcd.Server.dll", "ActorEtcd.Server.xml",
                "ActorEtcd.ServiceDiscovery.dll", "ActorEtcd.ServiceDiscovery.xml",
                "ActorEtcd.Storage.Primitives.dll", "ActorEtcd.Storage.Primitives.xml",
                "ActorEtcd.Storage.dll", "ActorEtcd.Storage.xml", "ActorEtcd.TestKit.dll", "ActorEtcd.TestKit.xml",
            ],
            files.Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.All([.. Libraries, "actor-etcd"], package => Assert.Contains("LICENSE", feed.FilesOf(package)));
    }

    [Fact]
    public void Readme_of_each_package_links_into_the_repository_by_its_address()
    {
        const string Tag = $"{RepositoryUrl}/blob/v{Version}/";
        Assert.All([.. Libraries, "actor-etcd"], package =>
        {
            var page = feed.FilesOf(package).Single(static file => file.EndsWith(".md", StringComparison.Ordinal));
            var text = feed.Read(package, page);
            Assert.DoesNotMatch(@"\]\((?!https?://)", text);
            string[] paths = [.. text.Split(Tag).Skip(1).Select(static rest => rest.Split(')', '#')[0])];
            Assert.NotEmpty(paths);
            Assert.All(paths, static path => Assert.True(Path.Exists(Path.Combine(Repository.Root, path)), path));
        });
    }

    [Fact]
    public void Client_needs_no_akka_and_the_main_package_no_aspnet()
    {
        Assert.Equal(
            ["Google.Protobuf", "NSec.Cryptography", "Newtonsoft.Json"],
            DependenciesOf("ActorEtcd.Client").Select(static one => one.Split(' ')[0])
                .Where(static id => !id.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal));
        Assert.DoesNotContain("AspNetCore", feed.DescriptionOf("ActorEtcd"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trimmed_publish_gets_its_roots_and_refuses_a_package_by_name()
    {
        Assert.All(
            ["net11.0/ActorEtcd.targets", "net11.0/ApplicationRoots.xml", "ILLink.Descriptors.xml"],
            file => Assert.Contains($"buildTransitive/{file}", feed.FilesOf("ActorEtcd")));
        var project = Path.Combine(feed.Path, "trimming.targets");
        await File.WriteAllTextAsync(project, $"""
            <Project>
              <ItemGroup><ReferencePath Include="ActorEtcd.Server.dll;$(Also)" /></ItemGroup>
              <Import Project="{Repository.Root}/Host/Member/ActorEtcd.targets" />
            </Project>
            """);
        string[] check = ["msbuild", project, "-p:PublishTrimmed=true"];
        await feed.DotnetAsync([.. check, "-p:PublishAot=true"]);
        var refusal = await Record.ExceptionAsync(() => feed.DotnetAsync([.. check, "-p:Also=ActorEtcd.Backup.dll"]));
        Assert.Contains("ActorEtcd.Backup cannot be trimmed", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_the_backup_package_depends_on_the_S3_library()
    {
        Assert.Contains("id=\"AWSSDK.S3\"", feed.DescriptionOf("ActorEtcd.Backup"), StringComparison.Ordinal);
        Assert.All(["ActorEtcd", "ActorEtcd.Server"], package => Assert.DoesNotMatch("AWSSDK|ActorEtcd.Backup", feed.DescriptionOf(package)));
    }

    [Theory]
    [InlineData("ActorEtcd.DistributedLock", "DistributedLock.Core")]
    [InlineData("ActorEtcd.ServiceDiscovery", "Microsoft.Extensions.ServiceDiscovery")]
    public void Adapter_alone_depends_on_its_library_and_needs_no_aspnet(string adapter, string library)
    {
        Assert.Equal(
            [adapter], Libraries.Where(one => feed.DescriptionOf(one).Contains(library, StringComparison.Ordinal)));
        Assert.DoesNotContain("AspNetCore", feed.DescriptionOf(adapter), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ActorEtcd", "ActorEtcd.Client")]
    [InlineData("ActorEtcd.Backup", "ActorEtcd")]
    [InlineData("ActorEtcd.Server", "ActorEtcd")]
    [InlineData("ActorEtcd.DistributedLock", "ActorEtcd.Client")]
    [InlineData("ActorEtcd.ServiceDiscovery", "ActorEtcd.Client")]
    [InlineData("ActorEtcd.TestKit", "ActorEtcd")]
    public void Package_asks_for_the_one_below_it_of_the_same_build(string package, string below) => Assert.Equal(
        [$"{below} [{Version}]"],
        DependenciesOf(package).Where(static one => one.StartsWith("ActorEtcd", StringComparison.Ordinal)));

    [Fact]
    public void Minimum_versions_on_the_page_are_those_of_the_packages()
    {
        var dependencies = new[] { "ActorEtcd", "ActorEtcd.Server", "ActorEtcd.TestKit" }
            .SelectMany(package => XDocument.Parse(feed.DescriptionOf(package)).Descendants()).ToArray();
        var framework = Assert.Single(dependencies.Select(static element => element.Attribute("targetFramework")?.Value).OfType<string>().Distinct());
        var akka = dependencies
            .Where(static element => element.Attribute("id")?.Value.StartsWith("Akka", StringComparison.Ordinal) == true)
            .Select(static element => element.Attribute("version")!.Value)
            .Select(static range => range.Trim('[', ')').Split(',').Select(System.Version.Parse).ToArray())
            .ToArray();

        // Some modules of Akka.NET are released later than its core, which sets the minimum.
        var below = Assert.Single(akka.Select(static bounds => bounds[1]).Distinct());
        var range = $"{akka.Max(static bounds => bounds[0])} or newer, below {below.ToString(2)}";
        Assert.Contains(
            $".NET {System.Version.Parse(framework["net".Length..]).Major} and Akka.NET {range}",
            Repository.Read(InstallPage).ReplaceLineEndings(" "),
            StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Install_commands_of_the_pages_with_an_empty_package_cache_build()
    {
        // A home of its own, because the commands change the user's NuGet settings. It starts with this machine's package sources.
        using var home = new TempDir();
        var settings = Path.Combine(".nuget", "NuGet", "NuGet.Config");
        var own = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), settings);
        Directory.CreateDirectory(Path.Combine(home.Path, Path.GetDirectoryName(settings)!));
        if (File.Exists(own))
        {
            File.Copy(own, Path.Combine(home.Path, settings));
        }

        // Another spec packs a fresh clone; this one packs what is already built.
        var clone = Directory.CreateDirectory(Path.Combine(home.Path, "clone")).FullName;
        await feed.DotnetAsync("pack", Repository.Root, "-c", Feed.Configuration, "--no-build", "-o", Path.Combine(clone, "packages"));
        var commands = CommandsOf(InstallPage, "dotnet pack");
        Assert.Equal("dotnet pack -c Release -o packages", commands[0]);
        string[] script = [.. commands.Skip(1), .. CommandsOf("docs/embedding/testkit.md", "dotnet new"), "dotnet build ../Shop", "dotnet build ../ChaosTests"];
        var environment = new Dictionary<string, string>
        {
            ["HOME"] = home.Path,
            ["DOTNET_CLI_HOME"] = home.Path,
            ["NUGET_PACKAGES"] = Path.Combine(home.Path, "cache"),
            ["NUGET_HTTP_CACHE_PATH"] = Path.Combine(home.Path, "http-cache"),
            ["NUGET_FALLBACK_PACKAGES"] = string.Empty,
            ["MSBUILDDISABLENODEREUSE"] = "1",
        };
        await using var run = ServerRun.Start(new ProcessStartInfo("sh"), ["-exc", string.Join('\n', script)], environment, clone);
        Assert.True(await run.ExitCodeAsync(TimeSpan.FromMinutes(20)) == 0, run.Log);
        Assert.All(["actoretcd", "actoretcd.testkit", "akka"], package => Assert.True(Directory.Exists(Path.Combine(home.Path, "cache", package)), package));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task New_project_with_the_sample_works_follows_its_configuration_and_finds_its_data_again()
    {
        // One project holds the program and its test, which is only compiled here.
        var project = Path.Combine(feed.Path, "sample");
        await feed.DotnetAsync("new", "console", "-o", project, "--no-restore");
        await AddSampleAsync(project, $"""<PackageReference Include="xunit" Version="{PinnedVersionOf("xunit")}" />""");
        await feed.DotnetAsync("build", project, "-o", Path.Combine(project, "out"), "--nologo");

        var port = FreePorts.Consecutive(4);
        var client = $"http://127.0.0.1:{port}";
        int sold;
        await using (var first = StartSample(project, port))
        {
            await SoldAsync(first, "member-1", price: 20);
            await Poll.UntilAsync("the new price", SampleTimeout, async () => (await Etcdctl.RunAsync(client, "put", "box-office/config/Price", "35")).Output.Trim() == "OK");
            await SoldAsync(first, "client-1", price: 35);
            await first.EndAsync();
            sold = first.Output.Count(static line => line.Contains(": seat ", StringComparison.Ordinal));
        }

        await using var second = StartSample(project, port);
        await SoldAsync(second, "member-1", price: 35);

        // Each instance may have sold a ticket without printing it. Beyond those, the report is from the second run, and
        // only the first has sold any at the old price.
        var report = await ReportAsync(client, ticketsMin: sold + 3);
        Assert.True(report.Revenue < 35 * report.Tickets, $"{report}");
        await second.EndAsync();
    }

    [LongFact]
    public async Task New_test_project_with_the_kit_injects_faults_into_an_application()
    {
        var project = Path.Combine(feed.Path, "chaos");
        await feed.DotnetAsync("new", "xunit", "-o", project, "--no-restore");
        await AddSampleAsync(project, string.Empty);
        File.Delete(Path.Combine(project, "UnitTest1.cs"));
        File.Delete(Path.Combine(project, "Program.cs"));
        Assert.Contains("Passed!", await feed.DotnetAsync("test", project, "--nologo"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Cart_sample_from_the_packages_goes_on_when_its_leader_is_killed()
    {
        const string Yarp = "Microsoft.Extensions.ServiceDiscovery.Yarp";
        var project = Directory.CreateDirectory(Path.Combine(feed.Path, "cart")).FullName;
        foreach (var file in Repository.Files("Host/Samples/Cart", ".cs"))
        {
            File.Copy(Path.Combine(Repository.Root, file), Path.Combine(project, Path.GetFileName(file)));
        }

        await File.WriteAllTextAsync(Path.Combine(project, "cart.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <RunAnalyzers>false</RunAnalyzers>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="ActorEtcd.Server;ActorEtcd.ServiceDiscovery" Version="{Version}" />
                <PackageReference Include="{Yarp}" Version="{PinnedVersionOf(Yarp)}" />
              </ItemGroup>
            </Project>
            """);
        await feed.DotnetAsync("build", project, "-o", Path.Combine(project, "out"), "--nologo");
        await CartSample.CheckAsync(Path.Combine(project, "out", "cart.dll"));
    }

    [Fact]
    public Task Example_of_the_clients_page_in_a_new_project_prints_what_the_page_says() => ClientsPageSpec.CheckAsync("csharp", async (code, _) =>
    {
        var project = Path.Combine(feed.Path, "client");
        await feed.DotnetAsync("new", "console", "-o", project, "--no-restore");
        await feed.DotnetAsync("add", project, "package", "ActorEtcd.Client", "--version", Version, "--no-restore");
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), code);
        await feed.DotnetAsync("build", project, "-o", Path.Combine(project, "out"), "--nologo");
        return new ProcessStartInfo("dotnet", [Path.Combine(project, "out", "client.dll")]);
    });

    [Fact]
    public Task Tool_serves() => InstallAndServeAsync("tools", Version);

    [LongFact]
    public async Task Tool_of_packages_that_are_made_of_a_clone_serves()
    {
        var clone = Path.Combine(feed.Path, "clone");
        await using (var git = ServerRun.Start(new ProcessStartInfo("git"), ["clone", "--quiet", new Uri(Repository.Root).AbsoluteUri, clone]))
        {
            Assert.True(await git.ExitCodeAsync() == 0, git.Log);
        }

        await feed.DotnetAsync("pack", clone, "-c", "Release", "-o", Path.Combine(feed.Path, "feed"), $"-p:Version={Version}.clone");
        await InstallAndServeAsync("tools-of-clone", $"{Version}.clone");
    }

    private IEnumerable<string> DependenciesOf(string package) =>
        from element in XDocument.Parse(feed.DescriptionOf(package)).Descendants()
        where element.Name.LocalName == "dependency"
        select $"{element.Attribute("id")?.Value} {element.Attribute("version")?.Value}";

    /// <summary>The lines of the page's shell block that begins with the given command.</summary>
    private static string[] CommandsOf(string page, string first) => [.. Repository.Lines(page)
        .SkipWhile(line => !line.StartsWith(first, StringComparison.Ordinal))
        .TakeWhile(static line => line != "```")];

    private static string PinnedVersionOf(string package)
    {
        var versions = XDocument.Parse(Repository.Read("Directory.Packages.props"));
        return versions.Descendants("PackageVersion").Single(item => item.Attribute("Include")!.Value == package).Attribute("Version")!.Value
            .Replace("$(AkkaVersion)", versions.Descendants("AkkaVersion").Single().Value, StringComparison.Ordinal);
    }

    private static async Task AddSampleAsync(string project, string references)
    {
        string[] samples = ["BoxOffice", "ChaosTest"];
        foreach (var file in samples.SelectMany(static sample => Repository.Files($"Host/Samples/{sample}", ".cs")))
        {
            File.Copy(Path.Combine(Repository.Root, file), Path.Combine(project, Path.GetFileName(file)), overwrite: true);
        }

        var path = Directory.GetFiles(project, "*.csproj").Single();
        await File.WriteAllTextAsync(path, (await File.ReadAllTextAsync(path)).Replace(
            "</Project>",
            $"""
            <ItemGroup>
                <PackageReference Include="ActorEtcd.Server" Version="{Version}" />
                <PackageReference Include="ActorEtcd.TestKit" Version="{Version}" />
                <PackageReference Include="Akka.Cluster.Hosting" Version="{PinnedVersionOf("Akka.Cluster.Hosting")}" />
                <PackageReference Include="Akka.Management" Version="{PinnedVersionOf("Akka.Management")}" />
                {references}
              </ItemGroup>
            </Project>
            """,
            StringComparison.Ordinal));
    }

    private static ServerRun StartSample(string project, int port) => ServerRun.Start(
        new ProcessStartInfo("dotnet", [Path.Combine(project, "out", "sample.dll")]), ["--members=1", "--clients=1", $"--port={port}"], workingDirectory: project);

    private static Task SoldAsync(ServerRun run, string instance, int price) => Poll.UntilAsync($"a sale by {instance} for {price}", SampleTimeout, () =>
        run.Output.Any(line => line.StartsWith($"{instance}: seat ", StringComparison.Ordinal) && line.EndsWith($" for {price}", StringComparison.Ordinal))
            ? Task.FromResult(true)
            : throw new InvalidOperationException(run.Log));

    private static Task<Report> ReportAsync(string client, int ticketsMin) => Poll.UntilAsync("a report", SampleTimeout, async () =>
        JsonSerializer.Deserialize<Report>((await Etcdctl.RunAsync(client, "get", Reporter.Key, "--print-value-only")).Output) is { } report
            && report.Tickets >= ticketsMin ? report : null);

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

        public static string Configuration => AppContext.BaseDirectory.TrimEnd('/').Split('/')[^2];

        public string Path => _dir.Path;

        public async Task InitializeAsync()
        {
            var packages = System.IO.Path.Combine(Path, "feed");
            await DotnetAsync(
                "pack", Repository.Root, "-c", Configuration, "--no-build", "-o", packages, $"-p:Version={Version}",
                $"-p:RepositoryUrl={RepositoryUrl}");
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

        public string DescriptionOf(string package) => Read(package, $"{package}.nuspec");

        public string Read(string package, string file)
        {
            using var archive = ZipFile.OpenRead(System.IO.Path.Combine(Path, "feed", $"{package}.{Version}.nupkg"));
            using var reader = new StreamReader(archive.GetEntry(file)!.Open());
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
            Assert.True(await run.ExitCodeAsync(TimeSpan.FromMinutes(10)) == 0, $"dotnet {string.Join(' ', arguments)}\n{run.Log}");
            return run.Log;
        }
    }
}
