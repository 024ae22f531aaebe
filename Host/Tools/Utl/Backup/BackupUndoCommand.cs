using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Restore.Undo;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Utl.Backup;

/// <summary>
/// <c>backup undo</c>. It keeps no state of its own: a second run finds the difference that the first one left, which is how an
/// interrupted undo is resumed.
/// </summary>
internal static class BackupUndoCommand
{
    public static async Task<int> RunAsync(BackupInvocation invocation)
    {
        // An empty prefix is more often an unset shell variable than a wish to undo everything.
        var prefix = LosslessUtf8.ToByteString(invocation.Arguments.Given("prefix")
            ?? throw CtlException.BadArguments("backup undo requires a --prefix that is not empty; for all keys, use backup restore"));
        var (target, _) = invocation.Target();
        if (target == RestoreTarget.Latest)
        {
            throw CtlException.BadArguments("backup undo requires --to-time or --to-revision");
        }

        var parent = invocation.ScratchParent();
        await using var client = await invocation.ConnectAsync();
        List<ScratchStore> scratches = [];
        try
        {
            var planner = new UndoPlanner(invocation, RestoreAsync, ReadAsync, prefix, target);
            var difference = new PrefixDifference(prefix, invocation.Flags.Switch("keep-new"), invocation.Console.Out.WriteLine);
            var state = await planner.PlanAsync(await TimelineOwner.OfAsync(client, invocation.CommandTimeout), difference, invocation.Interrupted);
            return await ApplyAsync(invocation, client, prefix, difference, state);
        }
        finally
        {
            scratches.ForEach(static scratch => scratch.Dispose());
        }

        Task<RangeResponse> ReadAsync(RangeRequest request) => client.CallAsync(EtcdMethods.Range, request, invocation.CommandTimeout, isRead: true);

        async Task<RestoredState> RestoreAsync(BackupTimeline timeline, RestoreTarget to)
        {
            scratches.Add(new ScratchStore(parent, invocation.Progress));
            var replay = new BackupReplay(invocation.Archive, timeline, scratches[^1].Import, invocation.Progress) { UsesOnlyKeys = true };
            var state = await replay.RestoreAsync(to, invocation.Interrupted);

            // A closed pipe or terminal would end the process without leaving it time to clean up.
            _ = scratches[^1].TryDelete();
            return state;
        }
    }

    private static async Task<int> ApplyAsync(BackupInvocation invocation, ClusterClient client, ByteString prefix, PrefixDifference difference, RestoredState state)
    {
        var output = invocation.Console.Out;
        output.WriteLine($"{GoText.Quote(prefix.Span)} back to {RestoreTarget.Describe(state.Point)}: {Summary(difference)}");
        await UndoQuotaCheck.RunAsync(client, invocation.CommandTimeout, difference.Changes, state.Point.Revision);
        if (difference.Changes.Count == 0 || invocation.Flags.Switch("dry-run"))
        {
            output.WriteLine("Nothing was changed.");
            return CtlExit.Success;
        }

        if (!invocation.Flags.Switch("yes") && !await ConfirmAsync(invocation, difference.Changes.Count))
        {
            throw new CtlException(CtlExit.Error, "not confirmed, so nothing was changed; answer yes, or pass --yes");
        }

        await WriteAsync(invocation, client, difference, invocation.CommandFor(state.Point.Revision));
        return CtlExit.Success;
    }

    private static string Summary(PrefixDifference difference)
    {
        var created = difference.Changes.Count(static change => change.ModRevision == 0);
        var deleted = difference.Changes.Count(static change => change.Value is null);
        return $"{created} to create (+), {difference.Changes.Count - created - deleted} to change (~), {deleted} to delete (-)"
            + (difference.Leased > 0 ? $", {difference.Leased} with leases left alone (!)" : "")
            + (difference.Kept > 0 ? $", {difference.Kept} new kept" : "");
    }

    private static Task<bool> ConfirmAsync(BackupInvocation invocation, int count)
        => invocation.Console.ConfirmAsync($"Write {count} keys to the cluster?");

    private static async Task WriteAsync(BackupInvocation invocation, ClusterClient client, PrefixDifference difference, string again)
    {
        invocation.Progress.Say($"writing; the cluster was at revision {difference.Revision}. If this is interrupted, continue with: {again}");
        var writer = new UndoWriter(client, invocation.CommandTimeout, invocation.Progress);
        var total = difference.Changes.Count;
        try
        {
            await writer.WriteAsync([.. difference.Changes], invocation.Interrupted);
        }
        catch (ClientRpcException failure)
        {
            var remedy = failure.Is(EtcdErrors.NoSpace) ? "free space with 'etcdctl compact', and then " : "";
            throw new CtlException(
                CtlExit.Error,
                $"{failure.Message}, after {writer.Written} of {total} keys; {remedy}continue with: {again}");
        }

        invocation.Console.Out.WriteLine($"Put back {writer.Written} of {total} keys.");
        if (writer.Refused > 0)
        {
            throw new CtlException(CtlExit.Error, $"{writer.Refused} keys were left as they are, for the reasons above; run the command again to see their difference");
        }
    }
}
