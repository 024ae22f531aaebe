using System.ComponentModel;
using System.Diagnostics;
using ActorEtcd.Persistence;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Durability;

/// <summary>A real file system of a given size: a tmpfs in the mount namespace of a child process, which needs no privileges.</summary>
internal sealed class SmallVolume : IDisposable
{
    private static readonly Lazy<bool> Available = new(Probe);

    private readonly TempDir _mountPoint = new();
    private readonly Process _holder;
    private readonly bool _isMounted;

    public SmallVolume(int mebibytes)
    {
        var script = $"mount -t tmpfs -o size={mebibytes}m small \"$0\" && echo mounted && exec cat";
        _holder = Process.Start(new ProcessStartInfo("unshare", ["-rm", "sh", "-c", script, _mountPoint.Path])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        _isMounted = _holder.StandardOutput.ReadLine() is not null;
    }

    public static bool IsAvailable => Available.Value;

    public string Path => $"/proc/{_holder.Id}/root{_mountPoint.Path}";

    private string Filler => $"{Path}/filler";

    /// <summary>Takes every free block, as another program would.</summary>
    public void Fill()
    {
        using var file = new FileStream(Filler, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        var block = new byte[4096];
        try
        {
            while (true)
            {
                file.Write(block);
            }
        }
        catch (IOException failure) when (DiskErrors.IsNoSpace(failure))
        {
            // Full.
        }
    }

    /// <summary>Gives back what <see cref="Fill"/> took.</summary>
    public void Free() => File.Delete(Filler);

    public void Dispose()
    {
        _holder.Kill();
        _holder.WaitForExit();
        _holder.Dispose();
        _mountPoint.Dispose();
    }

    private static bool Probe()
    {
        try
        {
            using var volume = new SmallVolume(1);
            return volume._isMounted && Directory.Exists(volume.Path);
        }
        catch (Win32Exception)
        {
            return false;
        }
    }
}

/// <summary>A theory that needs a <see cref="SmallVolume"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SmallVolumeTheoryAttribute : TheoryAttribute
{
    public SmallVolumeTheoryAttribute() => Skip = SmallVolume.IsAvailable ? null : "user namespaces are not available";
}
