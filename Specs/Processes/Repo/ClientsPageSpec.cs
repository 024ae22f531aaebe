using System.Diagnostics;
using ActorEtcd.Specs.Processes.Conformance.ClientLibraries;
using ActorEtcd.Specs.Processes.Host.Tools.Demo;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The examples of the clients page run against the demo. <see cref="PackagesSpec"/> has the one in C#.</summary>
public sealed class ClientsPageSpec
{
    [ClientFact(ClientLibrary.NpmEtcd3)]
    public Task Example_in_node_prints_what_the_page_says() => CheckAsync("js", static (code, _) =>
        ClientScript.Of(ClientLibrary.NpmEtcd3).Interpreter("-e", code));

    [ClientFact(ClientLibrary.PythonEtcd3Gateway)]
    public Task Example_in_python_prints_what_the_page_says() => CheckAsync("python", static (code, _) =>
        ClientScript.Of(ClientLibrary.PythonEtcd3Gateway).Interpreter("-c", code));

    [LongFact]
    public Task Example_in_go_prints_what_the_page_says() => CheckAsync("go", static (code, directory) =>
    {
        // Debian has the client of etcd 3.4.
        string file = Path.Combine(directory, "main.go");
        File.WriteAllText(file, code.Replace("etcd/client/v3", "etcd/clientv3", StringComparison.Ordinal));
        return new ProcessStartInfo(Path.Combine(Repository.Root, "Specs/Processes/Conformance/ClientLibraries/go.sh"), ["run", file]);
    });

    /// <param name="prepare">Takes the example and a scratch directory, and returns the command that runs it.</param>
    private static Task CheckAsync(string language, Func<string, string, ProcessStartInfo> prepare)
        => CheckAsync(language, (code, directory) => Task.FromResult(prepare(code, directory)));

    internal static async Task CheckAsync(string language, Func<string, string, Task<ProcessStartInfo>> prepare)
    {
        using var directory = new TempDir();
        await using var demo = await DemoRun.StartAsync(directory);
        await using var example = new ChildProcess(await prepare(DemoRun.WithPorts(Block(language), demo.Port), directory.Path), []);

        Assert.True(await example.ExitCodeAsync(TimeSpan.FromMinutes(10)) == 0, example.Log);
        Assert.Equal(Block("text"), string.Join('\n', example.Output));
    }

    private static string Block(string language) => Repository.Read("docs/clients.md").Split($"```{language}\n")[1].Split("\n```")[0];
}
