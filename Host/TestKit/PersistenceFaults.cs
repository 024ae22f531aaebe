using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.AkkaPersistence;

namespace ActorEtcd.TestKit;

/// <summary>Fails the steps of one instance's persistent actors. Thread-safe.</summary>
/// <remarks>
/// Only a recovery shows what a snapshot or a deletion has done, and the next snapshot would hide it. So after the step
/// that a fault aims at, the actor's next event is refused, once. The actor stops, and has to recover.
/// </remarks>
internal sealed class PersistenceFaults
{
    private static readonly TimeSpan SnapshotDelay = TimeSpan.FromSeconds(1);

    /// <summary>For an actor to act on the outcome of its step.</summary>
    private static readonly TimeSpan Reaction = TimeSpan.FromMilliseconds(250);

    /// <summary>An actor that has not persisted for this long is not waited for.</summary>
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>When each step last began.</summary>
    private readonly Dictionary<(PersistenceStep Kind, string Id), long> _steps = [];

    /// <summary>The stage of each id in the current fault.</summary>
    private Dictionary<string, Stage> _stages = [];
    private EtcdFault? _fault;

    private enum Stage
    {
        Untouched,

        /// <summary>The first two failures of <see cref="EtcdFault.FailPersists"/>.</summary>
        PersistTimedOut,
        RecoveryTimedOut,

        /// <summary>Its next event will be refused.</summary>
        Aimed,
        Stopped,
        Recovered,
    }

    private enum Effect
    {
        None,
        Refusal,
        LostReply,
        Delay,
    }

    private PersistenceStep Target
        => _fault == EtcdFault.FailDeletions ? PersistenceStep.Deletion : PersistenceStep.Snapshot;

    public static bool Includes(EtcdFault fault) => fault is EtcdFault.FailPersists or EtcdFault.FailSnapshots
        or EtcdFault.DelaySnapshots or EtcdFault.RecoverFromSnapshots or EtcdFault.FailDeletions;

    /// <param name="fault">Null for none.</param>
    public void Begin(EtcdFault? fault)
    {
        lock (_gate)
        {
            (_fault, _stages) = (fault, []);
        }
    }

    public bool HasRun((PersistenceStep Kind, string Id) step)
    {
        lock (_gate)
        {
            return _steps.ContainsKey(step);
        }
    }

    /// <summary>The step that the fault aims at, of each busy actor that has not recovered after it yet.</summary>
    public List<(PersistenceStep Kind, string Id)> Awaited()
    {
        lock (_gate)
        {
            return _fault is null ? [] : [.. _steps
                .Where(step => step.Key.Kind == PersistenceStep.Persist
                    && TimeProvider.System.GetElapsedTime(step.Value) < IdleAfter
                    && _stages.GetValueOrDefault(step.Key.Id) != Stage.Recovered)
                .Select(step => (Target, step.Key.Id))];
        }
    }

    public async Task RunAsync(PersistenceStep kind, string id, Func<Task> run)
    {
        var (effect, aim) = Decide(kind, id);
        try
        {
            if (effect == Effect.Refusal)
            {
                throw new EtcdException(EtcdError.NoSpace, "the test has refused this write");
            }

            await Task.Delay(effect == Effect.Delay ? SnapshotDelay : default).ConfigureAwait(false);
            await run().ConfigureAwait(false);
            if (effect == Effect.LostReply)
            {
                throw PluginStore.TimedOut(new IOException("the test has dropped the reply"));
            }
        }
        finally
        {
            _ = aim is null ? null : AimAsync(aim, id);
        }
    }

    /// <returns>The effect, and the stages in which to aim at the id after the step.</returns>
    private (Effect Effect, Dictionary<string, Stage>? Aim) Decide(PersistenceStep kind, string id)
    {
        lock (_gate)
        {
            _steps[(kind, id)] = TimeProvider.System.GetTimestamp();
            if (_fault is not { } fault)
            {
                return default;
            }

            var stage = _stages.GetValueOrDefault(id);
            (var effect, _stages[id]) = (fault, kind, stage) switch
            {
                (_, PersistenceStep.Persist, Stage.Aimed) => (Effect.Refusal, Stage.Stopped),
                (_, PersistenceStep.Recovery, Stage.Stopped) => (Effect.None, Stage.Recovered),
                (EtcdFault.FailPersists, PersistenceStep.Persist, Stage.Untouched)
                    => (Effect.LostReply, Stage.PersistTimedOut),
                (EtcdFault.FailPersists, PersistenceStep.Recovery, Stage.PersistTimedOut)
                    => (Effect.LostReply, Stage.RecoveryTimedOut),
                (EtcdFault.FailPersists, PersistenceStep.Snapshot or PersistenceStep.Deletion, _)
                    => (Effect.LostReply, stage),
                (EtcdFault.FailSnapshots or EtcdFault.FailDeletions, _, _) when kind == Target
                    => (Effect.Refusal, stage),
                (EtcdFault.DelaySnapshots, PersistenceStep.Snapshot, < Stage.Aimed) => (Effect.Delay, stage),
                (EtcdFault.RecoverFromSnapshots, PersistenceStep.Snapshot, < Stage.Aimed) => (Effect.None, Stage.Aimed),
                _ => (Effect.None, stage),
            };
            return (effect, kind == Target ? _stages : null);
        }
    }

    private async Task AimAsync(Dictionary<string, Stage> stages, string id)
    {
        await Task.Delay(Reaction).ConfigureAwait(false);
        lock (_gate)
        {
            stages[id] = stages[id] < Stage.Aimed ? Stage.Aimed : stages[id];
        }
    }
}
