using System.Text.RegularExpressions;
using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The code on the page about embedding is repeated here verbatim. Each example runs twice, the second time on the data of the first.</summary>
public sealed partial class EmbeddingPageSpec
{
    [Theory]
    [InlineData("README.md", "Specs/Processes/Repo/ReadmeSpec.cs")]
    [InlineData(
        "docs/embedding/api.md",
        "Specs/Host/Member/Api/EtcdContract.Everyday.cs",
        "Specs/Processes/Repo/EmbeddingPageSpec.cs",
        "Specs/Processes/Repo/HostingPageSpec.cs")]
    [InlineData(
        "docs/embedding/applications.md",
        "Specs/Host/Repo/ApplicationsPageSpec.cs",
        "Specs/Processes/Repo/HostingPageSpec.cs",
        "Specs/Host/Member/Hosting/HostingConventionsSpec.cs")]
    [InlineData("docs/embedding/aspire.md", "Host/Samples/CartAppHost/AppHost.cs")]
    [InlineData("docs/embedding/discovery.md", "Specs/Host/Repo/ApplicationsPageSpec.cs")]
    [InlineData("docs/embedding/embedding.md", "Specs/Processes/Repo/EmbeddingPageSpec.cs")]
    [InlineData("docs/embedding/hosting.md", "Specs/Processes/Repo/HostingPageSpec.cs")]
    [InlineData("docs/embedding/journal-migration.md", "Specs/Processes/Host/Member/AkkaPersistence/Sql/SqlOracleSpec.cs")]
    [InlineData("docs/embedding/persistence.md", "Specs/Host/Member/AkkaPersistence/PluginApplicationSpec.cs")]
    [InlineData(
        "docs/embedding/remote.md",
        "Specs/Processes/Host/Member/Api/TwentyInstancesSpec.cs",
        "Specs/Packed/program.cs")]
    [InlineData(
        "docs/embedding/testkit.md",
        "Specs/Processes/Repo/ReadmeSpec.cs",
        "Host/Samples/ChaosTest/BoxOfficeTest.cs",
        "Specs/Host/TestKit/RepeatedWrite.cs",
        "Specs/Host/TestKit/PlantedBugsSpec.cs")]
    public void Code_of_the_page_is_code_that_runs(string page, params string[] sources)
    {
        var own = Unindented(string.Concat(sources.Select(Repository.Read)));
        var blocks = Block().Matches(Repository.Read(page)).Select(static match => match.Groups[1].Value).ToArray();
        Assert.NotEmpty(blocks);

        // The source file imports more namespaces, sorted among those of the page.
        var parts = blocks.SelectMany(static block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries) is var lines && lines.All(IsImport) ? lines : [block]);
        Assert.All(parts, part => Assert.Contains(Unindented(part), own, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Application_has_the_store_that_the_page_shows()
    {
        using var directory = new TempDir();
        await TwiceAsync(() => RunApplicationAsync(directory.Path));
    }

    private static async Task RunApplicationAsync(string data)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var services = builder.Services;

        services.AddAkka("shop", akka => akka.WithEtcd(etcd => etcd.DataDirectory = data));

        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var received = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = system.ActorOf(Props.Create(() => new Listener(received)));

        var etcd = Etcd.Get(system);
        await etcd.PutAsync("config/timeout", "30s");
        string? timeout = await etcd.GetAsync("config/timeout");
        etcd.Watch("config/", prefix: true, subscriber: listener);

        Assert.Equal("30s", timeout);
        await etcd.PutAsync("config/timeout", "40s");
        Assert.Equal("40s", Assert.IsType<EtcdEvent>(await received.Task.WaitAsync(Application.WaitTimeout)).Value.ToString());

        await using (var report = await etcd.LockAsync("report"))
        {
            await etcd.Transaction().IfExists(report.Key).ThenPut("last-report/by", "me").CommitAsync();
        }

        Assert.Equal("me", await etcd.GetAsync("last-report/by"));

        var visits = (await etcd.GetAsync("visits"))?.Version ?? 0;

        string? old;
        do
        {
            old = await etcd.GetAsync("visits");
        }
        while (!await etcd.CompareAndSwapAsync("visits", old, old + "|"));

        Assert.Equal(visits + 1, (await etcd.GetAsync("visits"))!.Value.Length);

        await host.StopAsync();
    }

    [Fact]
    public async Task Members_of_the_page_are_a_cluster()
    {
        using var directory = new TempDir();
        string[] names = ["shop", "office", "depot"];
        int[] ports = [.. names.Select(static _ => FreePorts.Next())];
        await TwiceAsync(async () =>
        {
            IHost[] hosts = [.. names.Select(Build)];
            try
            {
                await Task.WhenAll(hosts.Select(static host => host.StartAsync()));
                Etcd[] members = [.. hosts.Select(static host => Etcd.Get(host.Services.GetRequiredService<ActorSystem>()))];
                await Poll.UntilAsync("a write that another member reads", Application.WaitTimeout, async () =>
                    await members[0].PutAsync("k", "v") == (await members[2].GetAsync("k"))?.ModRevision);
            }
            finally
            {
                await Task.WhenAll(hosts.Select(static host => host.StopAsync()));
                Array.ForEach(hosts, static host => host.Dispose());
            }
        });

        IHost Build(string name)
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Services.AddAkka(name, akka => akka.WithEtcd(etcd =>
            {
                ConfigureOnLoopback(etcd, ports);
                etcd.Name = name;
                etcd.DataDirectory = Path.Combine(directory.Path, name);
            }));
            return builder.Build();
        }
    }

    private static void ConfigureOnLoopback(EtcdOptions etcd, int[] ports)
    {
        etcd.Name = "shop";
        etcd.InitialCluster = "shop=http://10.0.0.1:2380,office=http://10.0.0.2:2380,depot=http://10.0.0.3:2380";

        etcd.InitialCluster = string.Join(',', etcd.InitialCluster.Split(',').Zip(ports, static (member, port) => $"{member.Split("//")[0]}//127.0.0.1:{port}"));
    }

    [Fact]
    public void No_other_page_has_code_that_is_not_run() => Assert.Equal(
        [
            "api.md", "applications.md", "aspire.md", "clients.md", "discovery.md", "embedding.md", "hosting.md",
            "journal-migration.md", "persistence.md", "remote.md", "testkit.md",
        ],
        Repository.Files("docs", ".md").Where(static page => Block().IsMatch(Repository.Read(page))).Select(Path.GetFileName).Order());

    private static async Task TwiceAsync(Func<Task> example)
    {
        await example().WaitAsync(TimeSpan.FromMinutes(3));
        await example().WaitAsync(TimeSpan.FromMinutes(3));
    }

    private static bool IsImport(string line) => line.Split(' ') is ["using", _];

    private static string Unindented(string text) => string.Join('\n', text.Split('\n').Select(static line => line.Trim()));

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    private sealed class Listener(TaskCompletionSource<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TrySetResult(message);
    }
}
