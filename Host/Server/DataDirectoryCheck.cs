using ActorEtcd.Host.Config;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Server;

/// <summary>Checks early that the data and WAL directories are writable, with etcd's error messages.</summary>
internal static class DataDirectoryCheck
{
    private const string Probe = ".touch";

    /// <exception cref="ConfigException">One of them cannot be made, or nothing can be written there.</exception>
    /// <exception cref="DanglingLinkException">The data directory's volume is missing.</exception>
    public static void CheckAccess(ServerOptions options)
    {
        DanglingLinkException.ThrowIfAny(options.DataDirectory);
        CheckAccess(options.DataDirectory, "data directory");
        if (options.WalDirectory is { } wal && Directory.Exists(wal))
        {
            CheckAccess(wal, "wal directory");
        }
    }

    private static void CheckAccess(string path, string what)
    {
        var step = "mkdir";
        var at = path;
        try
        {
            DurableFiles.CreateDirectory(path);
            step = "open";
            at = Path.Combine(path, Probe);
            OwnerOnly.CreateFile(at).Dispose();
            File.Delete(at);
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // A full disk is handled where space is needed.
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigException($"cannot access {what}: {step} {at}: {FileFailure.ReasonOf(failure, at)}");
        }
    }
}
