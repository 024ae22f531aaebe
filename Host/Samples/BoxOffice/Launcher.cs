using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Samples.BoxOffice;

/// <summary>Stands in for an orchestrator: runs each instance as a process on loopback, and starts it again when it exits.</summary>
internal sealed class Launcher(IConfiguration options) : BackgroundService
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(5);

    private readonly int _members = options.GetValue("members", 3);
    private readonly int _clients = options.GetValue("clients", 2);
    private readonly int _firstPort = options.GetValue("port", 23790);
    private readonly string _data = options["data"] ?? "box-office.etcd";

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (_members < 1 || _clients < 0)
        {
            Console.Error.WriteLine("--members must be at least 1, and --clients at least 0");
            Environment.Exit(2);
        }

        // Consecutive ports: the members' client ports, their peer ports, and a management port for each instance.
        var members = Enumerable.Range(0, _members).ToArray();
        var endpoints = string.Join(',', members.Select(UrlOf));
        var cluster = string.Join(',', members.Select(index => $"{NameOf(index)}={UrlOf(_members + index)}"));
        Console.WriteLine($"etcdctl --endpoints={endpoints} put {BoxOfficeOptions.Prefix}Price 35");

        return Task.WhenAll(Enumerable.Range(0, _members + _clients).Select(index =>
        {
            string[] store = index < _members
                ? [$"--data={Path.Combine(_data, NameOf(index))}", $"--initial-cluster={cluster}", $"--client-urls={UrlOf(index)}"]
                : [$"--endpoints={endpoints}"];
            string[] common = [$"--instances={_members + _clients}", $"--management-port={_firstPort + (2 * _members) + index}"];
            return SuperviseAsync(NameOf(index), [.. store, .. common], stoppingToken);
        }));
    }

    private static async Task SuperviseAsync(string name, string[] arguments, CancellationToken stopping)
    {
        var program = Environment.ProcessPath!;
        string[] assembly = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [typeof(Launcher).Assembly.Location] : [];
        while (true)
        {
            using var process = Process.Start(program, [.. assembly, $"--name={name}", .. arguments]);
            Console.WriteLine($"{name}: process {process.Id}");
            try
            {
                await process.WaitForExitAsync(stopping);
            }
            finally
            {
                // Instances that leave together would wait for each other's handover. The store is safe from a kill.
                process.Kill();
                await process.WaitForExitAsync(CancellationToken.None);
            }

            Console.WriteLine($"{name}: exited with {process.ExitCode}");
            await Task.Delay(RestartDelay, stopping);
        }
    }

    private string NameOf(int index) => index < _members ? $"member-{index + 1}" : $"client-{index - _members + 1}";

    private string UrlOf(int offset) => $"http://127.0.0.1:{_firstPort + offset}";
}
