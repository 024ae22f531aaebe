using System.Diagnostics;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Copies a data directory as a volume snapshot would. File.Copy respects the locks that a member holds.</summary>
internal static class DirectoryCopy
{
    public static async Task MakeAsync(string from, string to)
    {
        using var copy = Process.Start("cp", ["-a", from, to]);
        await copy.WaitForExitAsync();
        Assert.Equal(0, copy.ExitCode);
    }
}
