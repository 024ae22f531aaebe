using System.ComponentModel;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Messages;
using Kind = ActorEtcd.Host.Protos.Actoretcdpb.PromoteEvent.Types.Kind;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary><c>standby promote</c>. A member of the standby runs the steps; this prints them, asks, and runs the stop command.</summary>
internal static class StandbyPromoteCommand
{
    /// <summary>How often an abort may wait for one of the clusters.</summary>
    private const int AbortStepsMax = 10;

    public const string Description =
        "Checks both clusters, fences the source with alarms, copies its last writes and waits until all its members have stopped.\n"
        + "Only then does the standby accept writes. If it fails, at most one side accepts v3 writes: run it again, or undo it with --abort.";

    private const string Unknown = "At most one side accepts v3 writes. 'etcdctl standby status' says how to continue.";

    public static readonly CtlFlag[] Flags =
    [
        CtlFlag.Switch("dry-run", "Run the checks and change nothing."),
        CtlFlag.Switch("yes", "Do not ask for confirmation.", 'y'),
        CtlFlag.Text("stop-command", "", "Shell command that stops the source. It runs here, once the source is fenced and drained."),
        CtlFlag.Switch("clients-cut-off", "Do not wait for the source to stop: no client reaches it once --stop-command has succeeded, or already."),
        CtlFlag.Switch("abort", "Undo an unfinished promotion and lift the source's fence."),
        CtlFlag.Switch("force", "Promote although the source is lost. Its last writes may be lost too."),
        CtlFlag.Number("bump-revision", "With --force: added to the revision, so that no lost revision is used again.",
            BumpRequest.DefaultText),
        new("step-timeout", CtlFlagKind.Duration, "10s", "Limit of each wait for either cluster, and of the drain."),
        new("stop-timeout", CtlFlagKind.Duration, "5m0s", "How long to wait for the source to stop."),
        new("verify-limit", CtlFlagKind.Duration, "500ms", "Compare the hashes again during the write pause if the first comparison took less than this, or the source has compacted beyond it."),
    ];

    public static async Task RunAsync(CtlContext context)
    {
        var request = RequestOf(context);
        await using var client = await context.ConnectAsync(isBlocking: false).ConfigureAwait(false);
        try
        {
            if (context.Flags.Switch("abort"))
            {
                var abort = new AbortPromotionRequest { StepTimeoutMilliseconds = request.StepTimeoutMilliseconds };
                var timeout = context.CommandTimeout + (AbortStepsMax * context.Flags.Duration("step-timeout"));
                var aborted = await client.CallAsync(StandbyMethods.Abort, abort, timeout, isRead: true)
                    .ConfigureAwait(false);
                context.Out.WriteLine(aborted.Text);
                return;
            }

            await using var call = await client.StreamAsync(StandbyMethods.Promote).ConfigureAwait(false);
            await SendAsync(call, request).ConfigureAwait(false);
            await FollowAsync(context, call, request).ConfigureAwait(false);
        }
        catch (ClientRpcException failure) when (StandbyStatusCommand.Explain(failure.Code, failure.Detail) is { } explained)
        {
            throw explained;
        }
        catch (GrpcCallException failure)
        {
            throw StandbyStatusCommand.Explain(failure.Code, failure.Detail) ?? new CtlException(CtlExit.Error, $"the promotion was interrupted: {failure.Detail}\n{Unknown}");
        }
        catch (OperationCanceledException)
        {
            context.Warn($"Interrupted. {Unknown}");
            throw;
        }
    }

    public static async Task ConfirmAsync(CtlContext context, string question)
    {
        if (context.Flags.Switch("yes"))
        {
            return;
        }

        context.Out.Write($"{question} Type yes to continue: ");
        context.Out.Flush();
        string? answer = await Task.Run(context.Console.Lines.ReadLine).WaitAsync(context.Console.Interrupted).ConfigureAwait(false);
        if (answer?.Trim().ToUpperInvariant() is not ("YES" or "Y"))
        {
            throw new CtlException(CtlExit.Error, "not confirmed, so nothing was changed; in a script, pass --yes");
        }
    }

    private static PromoteRequest RequestOf(CtlContext context)
    {
        var flags = context.Flags;
        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments("standby promote takes no arguments; give the standby's members with --endpoints");
        }

        if (flags.Switch("abort") && (flags.Switch("force") || flags.Switch("dry-run")))
        {
            throw CtlException.BadArguments("--abort cannot be combined with --force or --dry-run");
        }

        if (flags.IsGiven("bump-revision") && !flags.Switch("force"))
        {
            throw CtlException.BadArguments("--bump-revision needs --force; a normal promotion keeps the source's revisions");
        }

        if (flags.Duration("step-timeout").TotalMilliseconds < 1 || flags.Duration("stop-timeout").TotalMilliseconds < 1)
        {
            throw CtlException.BadArguments("--step-timeout and --stop-timeout must be at least 1ms");
        }

        return new PromoteRequest
        {
            DryRun = flags.Switch("dry-run"),
            Force = flags.Switch("force"),
            BumpRevision = flags.Number("bump-revision"),

            // A forced promotion observes nothing, so it can only wait for the stop command.
            ClientsCutOff = flags.Switch("clients-cut-off") || (flags.Switch("force") && flags.Text("stop-command").Length > 0),
            StepTimeoutMilliseconds = (long)flags.Duration("step-timeout").TotalMilliseconds,
            StopTimeoutMilliseconds = (long)flags.Duration("stop-timeout").TotalMilliseconds,
            VerifyLimitMilliseconds = (long)flags.Duration("verify-limit").TotalMilliseconds,
        };
    }

    private static async Task FollowAsync(CtlContext context, DuplexCall<PromoteRequest, PromoteEvent> call, PromoteRequest request)
    {
        while (true)
        {
            var next = await call.ReadAsync(context.Console.Interrupted).ConfigureAwait(false);
            if (next.Kind == Kind.Confirm)
            {
                await ConfirmAsync(context, next.Text).ConfigureAwait(false);
                await SendAsync(call, new PromoteRequest()).ConfigureAwait(false);
                continue;
            }

            context.Out.WriteLine(next.Text);
            context.Out.Flush();
            if (next.Kind == Kind.Done)
            {
                return;
            }

            if (next.Kind == Kind.StopSource)
            {
                await StopSourceAsync(context, call, request).ConfigureAwait(false);
            }
        }
    }

    private static async Task SendAsync(DuplexCall<PromoteRequest, PromoteEvent> call, PromoteRequest request)
    {
        try
        {
            await call.WriteAsync(request).ConfigureAwait(false);
        }
        catch (GrpcCallException)
        {
            // The call has ended. Reading it yields its last events and its status.
        }
    }

    private static async Task StopSourceAsync(CtlContext context, DuplexCall<PromoteRequest, PromoteEvent> call, PromoteRequest request)
    {
        string? failure = context.Flags.Text("stop-command") is { Length: > 0 } command ? await TryRunAsync(context, command).ConfigureAwait(false) : null;
        if (!request.ClientsCutOff)
        {
            // The member observes the source itself, so the exit code decides nothing.
            if (failure is not null)
            {
                context.Warn($"The stop command failed: {failure}. Stop the source in another way.");
            }

            return;
        }

        if (failure is not null)
        {
            throw new CtlException(
                CtlExit.Error,
                $"the stop command failed: {failure}\nThe standby is not promoted. Run 'etcdctl standby promote' again, or undo with 'etcdctl standby promote --abort'.");
        }

        context.Console.Interrupted.ThrowIfCancellationRequested();
        await SendAsync(call, new PromoteRequest()).ConfigureAwait(false);
    }

    private static async Task<string?> TryRunAsync(CtlContext context, string command)
    {
        try
        {
            var exit = await context.Console.ExecuteAsync(SystemShell.Running(command), []).ConfigureAwait(false);
            return exit.Code == 0 ? null : exit.ToString();
        }
        catch (Win32Exception failure)
        {
            return failure.Message;
        }
    }
}
