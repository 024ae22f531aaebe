using System.Diagnostics;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Messages;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>snapshot save, status, restore.</summary>
internal static class SnapshotCommands
{
    /// <summary>Gigabytes of dirty pages would stall the fsyncs of a member on the same disk.</summary>
    private const int FsyncBytes = 4 << 20;

    /// <summary>Without a terminal for the progress bar, a line is logged after this many bytes.</summary>
    private const int ProgressBytes = 256 << 20;

    private const int SectorBytes = 512;
    private const int ChecksumBytes = 32;

    public static readonly CtlFlag[] RestoreFlags =
    [
        CtlFlag.Text("data-dir", "", "Path to the output data directory; defaults to <name>.etcd."),
        CtlFlag.Text("wal-dir", "", "Path to the WAL directory, if it is outside the data directory."),
        CtlFlag.Text("initial-cluster", "default=http://localhost:2380", "Initial members of the restored cluster."),
        CtlFlag.Text("initial-cluster-token", "etcd-cluster", "Token that makes the restored cluster's id unique."),
        CtlFlag.Text("initial-advertise-peer-urls", "http://localhost:2380", "This member's peer URLs."),
        CtlFlag.Text("name", "default", "This member's name."),
        CtlFlag.Switch("skip-hash-check", "Accept a database file without a valid hash, or a data directory from which data is or may be missing."),
        CtlFlag.Text("source-wal-dir", "", "The WAL directory of the data directory to restore from, if that member ran with --wal-dir."),
        CtlFlag.Number(
            "bump-revision", "How far to raise the revision; 0 keeps it, as in etcd.", BumpRequest.DefaultText),
        CtlFlag.Switch("mark-compacted", "Mark the raised revision as compacted, which is implied."),
        CtlFlag.Number("initial-memory-map-size", "Accepted for compatibility: files are mapped on demand."),
    ];

    public static async Task SaveAsync(CtlContext context)
    {
        if (context.Arguments is not [var path])
        {
            throw CtlException.BadArguments(
                context.Version.Minor < 6 ? "snapshot save expects one argument" : "snapshot save expects one argument <filename>");
        }

        var endpoints = ClientFlags.EndpointsOf(context);
        if (endpoints.Count != 1)
        {
            throw new CtlException(
                CtlExit.Interrupted, $"snapshot must be requested to one selected node, not multiple [{string.Join(' ', endpoints)}]");
        }

        ClusterClient client;
        try
        {
            client = await context.ConnectAsync().ConfigureAwait(false);
        }
        catch (CtlException failure) when (failure.ExitCode == CtlExit.BadConnection)
        {
            throw new CtlException(CtlExit.Interrupted, failure.Message);
        }

        await using (client.ConfigureAwait(false))
        {
            string part = path + ".part";
            try
            {
                await SaveAsync(context, client, path, part).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ClientRpcException or IOException or UnauthorizedAccessException)
            {
                throw new CtlException(CtlExit.Interrupted, failure.Message);
            }
            finally
            {
                if (File.Exists(part))
                {
                    File.Delete(part);
                }
            }
        }
    }

    public static Task StatusAsync(CtlContext context)
    {
        if (context.Arguments is not [var path])
        {
            throw CtlException.BadArguments("snapshot status requires exactly one argument");
        }

        _ = context.Printer;
        if (!File.Exists(path))
        {
            throw new CtlException(CtlExit.Error, $"stat {path}: no such file or directory");
        }

        try
        {
            using var database = UtlCommands.OpenVerified(path);
            context.Printer.Snapshot(SnapshotStatus.Of(database, new Version(3, context.Version.Minor)).Fields());
            return Task.CompletedTask;
        }
        catch (Exception failure) when (failure is EtcdDataException or BboltCorruptedException or IOException)
        {
            throw new CtlException(CtlExit.Error, failure.Message);
        }
    }

    public static Task RestoreAsync(CtlContext context)
    {
        if (context.Arguments.Count != 1)
        {
            throw CtlException.BadArguments("snapshot restore requires exactly one argument");
        }

        var arguments = new List<string> { "snapshot", "restore", context.Arguments[0] };
        foreach (var flag in RestoreFlags.Where(flag => context.Flags.IsGiven(flag.Name)))
        {
            arguments.Add($"--{flag.Name}={context.Flags.Text(flag.Name)}");
        }

        return UtlBridge.RunAsync(context, [.. arguments]);
    }

    private static async Task SaveAsync(CtlContext context, ClusterClient client, string path, string part)
    {
        long begin = Stopwatch.GetTimestamp();
        FileStream file;
        try
        {
            file = OwnerOnly.CreateFile(part);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CtlException(CtlExit.Interrupted, $"could not open {part} ({FileFailure.Of(failure, part)})");
        }

        string version;
        await using (file.ConfigureAwait(false))
        {
            version = await CopyAsync(context, client, file).ConfigureAwait(false);
            if (file.Length % SectorBytes != ChecksumBytes)
            {
                throw new CtlException(CtlExit.Interrupted, $"sha256 checksum not found [bytes: {file.Length}]");
            }

            DurableFiles.Fsync(file);
            Log(context, $"\"msg\":\"fetched snapshot\",\"endpoint\":{GoText.Quote(client.Endpoints[0].Text)},\"size\":\"{UtlOutput.Bytes(file.Length)}\",\"took\":\"{GoText.Duration(Stopwatch.GetElapsedTime(begin))}\"");
        }

        DurableFiles.Rename(part, path);
        Log(context, $"\"msg\":\"saved\",\"path\":{GoText.Quote(path)}");
        context.Out.WriteLine($"Snapshot saved at {path}");
        if (version.Length > 0 && context.Version.Minor >= 6)
        {
            context.Out.WriteLine($"Server version {version}");
        }
    }

    private static async Task<string> CopyAsync(CtlContext context, ClusterClient client, FileStream file)
    {
        // Saving a snapshot has no timeout unless --command-timeout is given.
        TimeSpan? timeout = context.Flags.IsGiven("command-timeout") ? context.CommandTimeout : null;
        await using var call = await client.StreamAsync(EtcdMethods.Snapshot, timeout).ConfigureAwait(false);
        using var progress = CtlProgress.Begin(context.Console, "snapshot", isBytes: true);
        string version = "";
        long saved = 0;
        var syncing = Task.CompletedTask;
        try
        {
            await call.WriteAsync(new SnapshotRequest()).ConfigureAwait(false);
            call.CompleteRequests();
            await foreach (var piece in call.ReadAllAsync(context.Console.Interrupted).ConfigureAwait(false))
            {
                file.Write(piece.Blob.Span);
                long before = saved;
                saved += piece.Blob.Length;
                if (before / FsyncBytes != saved / FsyncBytes)
                {
                    // In the background, or the member would be idle while the disk works.
                    await syncing.ConfigureAwait(false);
                    var handle = file.SafeFileHandle;
                    syncing = Task.Run(() => DurableFiles.Fsync(handle));
                }

                version = piece.Version.Length > 0 ? piece.Version : version;
                progress.Report(saved, saved + (long)piece.RemainingBytes);
                if (before / ProgressBytes != saved / ProgressBytes && !context.Console.ErrorIsTerminal())
                {
                    var (size, remaining) = (UtlOutput.Bytes(saved), UtlOutput.Bytes((long)piece.RemainingBytes));
                    Log(context, $"\"msg\":\"fetching snapshot\",\"size\":\"{size}\",\"remaining\":\"{remaining}\"");
                }
            }
        }
        catch (GrpcCallException failure)
        {
            throw new ClientRpcException(failure.Code, failure.Detail);
        }
        finally
        {
            // The kernel reports a lost write only once, so the last fsync would not.
            await syncing.ConfigureAwait(false);
        }

        return version;
    }

    private static void Log(CtlContext context, string fields)
        => context.Warn($"{{\"level\":\"info\",\"ts\":\"{LogWriter.Timestamp(DateTimeOffset.Now)}\",\"caller\":\"snapshot\",{fields}}}");
}
