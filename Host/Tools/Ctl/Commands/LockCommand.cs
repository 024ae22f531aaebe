using System.Globalization;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Platform;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>lock: holds a lock while a command runs, or until interrupted.</summary>
internal static class LockCommand
{
    /// <summary>The time since the last renewal is lost for riding out an outage, so it is kept short.</summary>
    private const int RenewalsPerTtl = 20;

    /// <summary>etcd's exit code if a signal ended the command.</summary>
    private const int SignaledExit = 255;

    /// <summary>The default of etcd's sessions, also used for a TTL that is not positive.</summary>
    public const int DefaultTtlSeconds = 60;

    public static readonly CtlFlag[] Flags =
        [CtlFlag.Number("ttl", "Session TTL in seconds; the lock is released if it expires.", "10")];

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments.Count == 0)
        {
            throw CtlException.BadArguments("lock takes a lock name argument and an optional command to execute");
        }

        await HoldAsync(context, context.Flags.Number("ttl"), Bytes.Empty, [.. context.Arguments.Skip(1)], "session expired").ConfigureAwait(false);
    }

    /// <summary>Acquires the lock that the first argument names. Holds it while the command runs or, without one, until interrupted.</summary>
    public static async Task HoldAsync(CtlContext context, long ttlSeconds, Bytes value, string[] command, string lostMessage)
    {
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        var interrupted = context.Console.Interrupted;
        var store = new RemoteStore(client);
        var ttl = TimeSpan.FromSeconds(ttlSeconds > 0 ? Math.Min(ttlSeconds, (long)TimeSpan.MaxValue.TotalSeconds) : DefaultTtlSeconds);
        var options = new SessionOptions(TimeProvider.System) { RenewalInterval = ttl / RenewalsPerTtl };
        try
        {
            await using var session = await ClusterClient.RetryAsync(() => Session.OpenAsync(store, ttl, options, interrupted), interrupted)
                .ConfigureAwait(false);
            var claim = await new KeyQueue(store, LosslessUtf8.Encode(context.Arguments[0]))
                .AcquireAsync(session, value, interrupted).ConfigureAwait(false)
                ?? throw new CtlException(CtlExit.Error, lostMessage);
            await (command.Length > 0 ? ExecuteAsync(context, session, claim, command) : PrintAndWaitAsync(context, client, session, claim))
                .ConfigureAwait(false);
            if (!session.IsActive)
            {
                throw new CtlException(CtlExit.Error, lostMessage);
            }
        }
        catch (OperationCanceledException)
        {
            throw new CtlException(CtlExit.Error, interrupted.IsCancellationRequested ? "context canceled" : lostMessage);
        }
    }

    private static async Task ExecuteAsync(CtlContext context, Session session, Claim claim, string[] command)
    {
        // They replace those of an outer lock, whose fencing revision would be too low for this one.
        KeyValuePair<string, string>[] variables =
        [
            new("ETCD_LOCK_KEY", LosslessUtf8.Decode(claim.Key.Span)),
            new("ETCD_LOCK_REV", claim.ConfirmedAt.ToString(CultureInfo.InvariantCulture)),
            new("ETCD_LOCK_FENCING_REV", claim.FencingRevision.ToString(CultureInfo.InvariantCulture)),
        ];

        ChildExit exit;
        try
        {
            using var tree = new ProcessTree(ownsProcess: context.Console.IsProcess);
            var added = variables.Concat(tree.Variables);
            exit = await context.Console.ExecuteAsync(command, added, process => SuperviseAsync(context, session, tree, process))
                .ConfigureAwait(false);
        }
        catch (System.ComponentModel.Win32Exception failure)
        {
            throw new CtlException(CtlExit.Error, $"exec: {GoText.Quote(command[0])}: {failure.Message}");
        }

        if (exit.Code != 0 && session.IsActive)
        {
            // After an interruption the signal came from this process, and the status is the one that a shell would report.
            exit = context.Console.Interrupted.IsCancellationRequested ? new ChildExit(exit.Code) : exit;
            int code = exit.Signal == 0 ? exit.Code : SignaledExit;
            throw new CtlException(context.Version.Minor > 4 ? code : CtlExit.Error, exit.ToString());
        }
    }

    private static async Task SuperviseAsync(CtlContext context, Session session, ProcessTree tree, ChildProcess process)
    {
        tree.Track(process);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, context.Console.Interrupted);
        await ((Task)process.Exited).WaitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (session.IsActive && !stop.IsCancellationRequested)
        {
            return;
        }

        // An interrupted command may take its time, under the lock. After a timeout it has half the safety margin.
        await tree.StopAsync(mustKill: () => session.State switch
        {
            SessionState.Active => false,
            SessionState.TimedOut => session.UntilExpiry <= -session.UntilDeadline,
            _ => true,
        }).ConfigureAwait(false);
        if (!session.IsActive)
        {
            context.Warn(session.State == SessionState.TimedOut
                ? "Stopped the command: the lock's lease could not be renewed in time. A higher --ttl tolerates longer outages."
                : "Stopped the command: the lock's lease was revoked or its key was deleted.");
        }
    }

    private static async Task PrintAndWaitAsync(CtlContext context, ClusterClient client, Session session, Claim claim)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, context.Console.Interrupted);
        var request = new RangeRequest { Key = ByteString.CopyFrom(claim.Key.Span) };
        var held = await client.RetryAsync(EtcdMethods.Range, request, isIdempotent: true, timeout: null, stop.Token).ConfigureAwait(false);
        if (held.Kvs.Count == 0)
        {
            throw new CtlException(CtlExit.Error, "lock lost on init");
        }

        context.Printer.Print(held);
        context.Out.Flush();
        await session.WhenEndedAsync().WaitAsync(stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
