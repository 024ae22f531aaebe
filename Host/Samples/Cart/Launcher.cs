using System.Diagnostics;

namespace ActorEtcd.Samples.Cart;

/// <summary>Stands in for an orchestrator: runs the instances, and restarts one that exits.</summary>
internal static class Launcher
{
    public static void Start(Layout layout)
    {
        foreach (var instance in Layout.Instances)
        {
            new Thread(() => Supervise(layout, instance)) { IsBackground = true }.Start();
        }
    }

    /// <summary>Ends an instance when its input closes, which it does however the launcher's process ends.</summary>
    public static void ExitWithLauncher() => _ = Task.Run(() =>
    {
        Console.In.ReadToEnd();

        // The last of them would have no quorum to withdraw from. The store is safe from a kill.
        Process.GetCurrentProcess().Kill();
    });

    private static void Supervise(Layout layout, int instance)
    {
        string[] arguments = [$"--instance={instance}", $"--port={layout.Port}", $"--data={layout.Data}"];
        var start = new ProcessStartInfo("dotnet", [typeof(Launcher).Assembly.Location, .. arguments])
        {
            RedirectStandardInput = true,
        };
        while (true)
        {
            using var process = Process.Start(start)!;
            Console.WriteLine($"{Layout.NameOf(instance)}: process {process.Id}");
            process.WaitForExit();
            Console.WriteLine($"{Layout.NameOf(instance)}: exited, and restarts in five seconds");
            Thread.Sleep(TimeSpan.FromSeconds(5));
        }
    }
}
