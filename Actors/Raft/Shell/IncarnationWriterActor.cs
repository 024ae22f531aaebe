using ActorEtcd.Dispatch;
using ActorEtcd.Raft.Recovery;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Raft.Shell;

/// <summary>
/// Writes the incarnation table for its parent, the Raft actor, on the dispatcher for blocking I/O.
/// <code>
/// SaveIncarnationTable   IncarnationTableSaved when it is durable; a failed write, as on a full disk, is retried
/// </code>
/// </summary>
internal sealed class IncarnationWriterActor(IIncarnationStore store) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private bool _isFailing;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IIncarnationStore store) => Akka.Actor.Props.Create(() => new IncarnationWriterActor(store));

    protected override void OnReceive(object message)
    {
        if (message is not SaveIncarnationTable save)
        {
            Unhandled(message);
            return;
        }

        try
        {
            store.Save(save.Table);
            _isFailing = false;
            Context.Parent.Tell(new IncarnationTableSaved(save.Table));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_isFailing)
            {
                Context.GetLogger().Warning("failed to write the incarnations file, retrying every second: {0}", failure.Message);
            }

            _isFailing = true;
            Timers.StartSingleTimer(nameof(RetryAfter), save, RetryAfter);
        }
    }
}

internal sealed record SaveIncarnationTable(IncarnationTable Table) : INodeMessage;

internal sealed record IncarnationTableSaved(IncarnationTable Table) : INodeMessage;
