using System.Diagnostics;
using ActorEtcd.Client;
using ActorEtcd.Specs.Processes.Support;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using AkkaCluster = Akka.Cluster.Cluster;

namespace ActorEtcd.Specs.Processes.Host.Member.Arbiter;

/// <summary>
/// An application with <c>WithEtcdClustering</c> in a process of its own. It keeps writing and printing its state, and
/// a line of input makes it starve its thread pool.
/// </summary>
internal static class AkkaInstance
{
    public const string Command = "akka-instance";
    public const string SystemName = "pair";

    public static ChildProcess Start(string directory, string hocon)
    {
        var specs = typeof(StartupHook).Assembly.Location;
        string[] arguments =
        [
            "exec", "--depsfile", Path.ChangeExtension(specs, "deps.json"),
            Path.Combine(AppContext.BaseDirectory, "actor-etcd.dll"), Command, directory, hocon,
        ];
        return new ChildProcess(new ProcessStartInfo("dotnet"), arguments, [new("DOTNET_STARTUP_HOOKS", specs)]);
    }

    public static int Run(string directory, string hocon)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkka(SystemName, akka => akka
            .WithClustering()
            .AddHocon(hocon, HoconAddMode.Prepend)
            .WithEtcd(etcd => etcd.DataDirectory = directory)
            .WithEtcdClustering(static cluster => cluster.Discovery.RegisterSelf = false));
        var host = builder.Build();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var running = host.RunAsync();
        var (etcd, cluster) = (Etcd.Get(system), AkkaCluster.Get(system));
        new Thread(StarveOnInput) { IsBackground = true }.Start();
        for (var pair = etcd.Node.Result.Pair; !running.Wait(100);)
        {
            var up = cluster.State.Members.Count(static member => member.Status == MemberStatus.Up);
            var state = $"{pair.Current.Reason} up={up} unreachable={cluster.State.Unreachable.Count}";
            var put = Task.Run(() => etcd.PutAsync("key", "value"));
            Console.Error.WriteLine($"{state} writes={Task.WaitAny([put], 500) == 0 && put.IsCompletedSuccessfully}");
        }

        return 0;
    }

    private static void StarveOnInput()
    {
        const int Threads = 64;
        _ = Console.ReadLine();
        ThreadPool.SetMaxThreads(Threads, Threads);
        for (var blocked = 0; blocked < 2 * Threads; blocked++)
        {
            ThreadPool.QueueUserWorkItem(static _ => Thread.Sleep(Timeout.Infinite));
        }

        Console.Error.WriteLine("starved");
    }
}
