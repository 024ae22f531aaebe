using System.Collections.Immutable;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Messages;
using Xunit;
using Kind = ActorEtcd.Host.Protos.Actoretcdpb.PromoteEvent.Types.Kind;

namespace ActorEtcd.Specs.Host.Member.Standby.Promotion;

/// <summary>
/// A standby and its source in memory. The source applies alarms as etcd 3.4 does. After every step, a client tries to write to both
/// sides, and the model fails if both accept, or if the promoted side lacks a write.
/// </summary>
internal sealed class PromotionModel
{
    private readonly List<Action> _delayed = [];
    private AlarmType? _applier;

    public HashSet<AlarmMember> Alarms { get; } = [];

    public PromotionState State { get; set; } = new(StandbyPhase.Following, 0, 0, []);

    public long SourceRevision { get; set; } = 10;

    public long StandbyRevision { get; private set; } = 5;

    public bool IsSourceRunning { get; set; } = true;

    /// <summary>A forced promotion gives up the guarantees.</summary>
    public bool IsForced { get; private set; }

    /// <summary>Whether the client's writes exceed the quota, which raises a NOSPACE alarm.</summary>
    public bool FillsQuota { get; init; }

    public bool IsStandbyFull { get; init; }

    /// <summary>Set once a compaction has hidden a delete from the standby's watch.</summary>
    public bool LacksDelete { get; set; }

    /// <summary>The auth revision of the source.</summary>
    public int SourceUsers { get; set; } = 1;

    public int StandbyUsers { get; private set; }

    /// <summary>Whether a delayed request has raised an alarm, perhaps of an attempt that is forgotten.</summary>
    public bool HadLateAlarm { get; private set; }

    public List<string> Output { get; } = [];

    public bool IsSourceWritable => IsSourceRunning && _applier != AlarmType.Corrupt;

    public bool IsStandbyWritable => State.Phase == StandbyPhase.Promoted;

    public void SetAlarm(AlarmMember alarm, bool isActive)
    {
        bool had = Alarms.Any(other => other.Alarm == alarm.Alarm);
        _ = isActive ? Alarms.Add(alarm) : Alarms.Remove(alarm);
        bool has = Alarms.Any(other => other.Alarm == alarm.Alarm);
        _applier = had == has ? _applier : has ? alarm.Alarm : null;
    }

    /// <summary>A standby from a copy of this one's directory, whose source has the alarms that this one's has after a step.</summary>
    public async Task<PromotionModel> CopyBeforeAsync(Func<Task> step)
    {
        var copy = new PromotionModel { State = State };
        await step();
        foreach (var alarm in Alarms.OrderBy(static alarm => alarm.Alarm == AlarmType.Corrupt))
        {
            copy.SetAlarm(alarm, isActive: true);
        }

        return copy;
    }

    public void DeliverDelayed()
    {
        int alarms = Alarms.Count;
        foreach (var request in _delayed)
        {
            Record.Exception(request);
            Probe();
        }

        HadLateAlarm |= Alarms.Count > alarms;
        _delayed.Clear();
    }

    private void Probe()
    {
        if (FillsQuota && _applier == AlarmType.Corrupt && State.Drained > 0)
        {
            SetAlarm(new AlarmMember(new MemberId(1), AlarmType.NoSpace), isActive: true);
        }

        SourceRevision += IsSourceWritable ? 1 : 0;
        if (IsStandbyWritable && !IsForced)
        {
            Assert.True(_applier == AlarmType.Corrupt, "the standby is promoted, and the source is not fenced");
            Assert.Equal(SourceRevision, StandbyRevision);
        }
    }

    /// <summary>What happens to one step of a run.</summary>
    internal enum Fault
    {
        None,
        RequestLost,
        ResponseLost,
        RequestDelayed,
        KilledBefore,
        KilledAfter,
    }

    /// <summary>The member that ran the command has died.</summary>
    internal sealed class KilledException : Exception;

    /// <summary>One command's view of both clusters.</summary>
    internal sealed class Run(PromotionModel model, int faultyStep = -1, Fault fault = Fault.None) : IPromotionStandby, IPromotionSource, IPromotionOperator
    {
        private int _steps;
        private bool _isKilled;

        /// <summary>Runs before the faulty step.</summary>
        public Func<Task>? Meanwhile { get; init; }

        public PromoteRequest Options { get; } = new()
        {
            StepTimeoutMilliseconds = 600_000,
            StopTimeoutMilliseconds = 600_000,
            VerifyLimitMilliseconds = 600_000,
            BumpRevision = 1000,
        };

        /// <summary>What the operator does when instructed to stop the source.</summary>
        public Action? AtStopRequest { get; init; }

        /// <summary>What happens while the operator is asked to confirm.</summary>
        public Action? AtConfirmation { get; init; }

        public bool ReachedFault => _steps > faultyStep;

        public ulong Id { get; init; } = 42;

        public long Revision => model.StandbyRevision;

        public long HighestSourceRevision { get; set; }

        public bool IsAuthEnabled => true;

        /// <summary>Returns the error message; null after a success.</summary>
        public Task<string?> PromoteAsync() => OutcomeAsync(() => new Promoter(this, this, this, Options, TimeProvider.System).RunAsync(CancellationToken.None));

        public Task<string?> AbortAsync() => OutcomeAsync(() => new PromotionAbort(this, this).RunAsync(only: null, CancellationToken.None));

        public IEnumerable<string> Obstacles() => model.IsStandbyFull ? ["the data fills the quota"] : [];

        public Task<PromotionState> ReadAsync(CancellationToken cancellationToken) => StepAsync(() => model.State);

        public Task ObserveSourceAsync(CancellationToken cancellationToken)
            => AtSourceAsync(() => HighestSourceRevision = Math.Max(HighestSourceRevision, model.SourceRevision));

        public Task BeginAsync(ulong attempt, IReadOnlyList<string> sourceUrls, CancellationToken cancellationToken)
            => ChangeAsync(static state => state.Phase != StandbyPhase.Promoted, state => Begun(state, attempt, sourceUrls));

        public Task MarkDrainedAsync(ulong attempt, long revision, CancellationToken cancellationToken)
            => ChangeAsync(state => IsAt(state, attempt, revision), state => state with { Drained = revision, Recorded = [attempt] });

        public Task SupersedeAsync(ulong attempt, ulong successor, CancellationToken cancellationToken) => ChangeAsync(
            state => state.Phase == StandbyPhase.Following || (state.Phase == StandbyPhase.Promoting && state.Attempt == attempt),
            state => state.Phase == StandbyPhase.Promoting ? Begun(state, successor, []) : state);

        public Task AbortAsync(ulong attempt, CancellationToken cancellationToken) => ChangeAsync(
            state => state.Phase == StandbyPhase.Following || (state.Phase == StandbyPhase.Promoting && state.Attempt == attempt),
            static _ => new(StandbyPhase.Following, 0, 0, ImmutableArray<string>.Empty));

        public Task CompleteAsync(ulong attempt, long revision, CancellationToken cancellationToken)
            => ChangeAsync(state => IsAt(state, attempt, revision), static state => state with { Phase = StandbyPhase.Promoted });

        public async Task<IReadOnlyList<LeaseId>> ForceAsync(ulong attempt, long bumpRevision, CancellationToken cancellationToken)
        {
            await ChangeAsync(static _ => true, state =>
            {
                (model.IsForced, model.StandbyRevision) = (true, model.StandbyRevision + bumpRevision);
                return state with { Phase = StandbyPhase.Promoted };
            });
            return [];
        }

        public Task<long> CatchUpAsync(CancellationToken cancellationToken) => AtSourceAsync(() => model.StandbyRevision = model.SourceRevision);

        public Task CopyUsersAsync(CancellationToken cancellationToken) => AtSourceAsync(
            () => model.StandbyUsers = model.State.Phase == StandbyPhase.Promoting ? throw new PromotionException("users are frozen") : model.SourceUsers);

        public Task<bool> HasSourceUsersAsync(CancellationToken cancellationToken) => AtSourceAsync(() => model.StandbyUsers == model.SourceUsers);

        public Task<bool> IsStandbyAsync(CancellationToken cancellationToken) => AtSourceAsync(static () => false);

        public Task<IReadOnlyList<LeaseId>> CopyLeasesAsync(ulong attempt, CancellationToken cancellationToken) => AtSourceAsync<IReadOnlyList<LeaseId>>(static () => []);

        public Task CopyQuotasAsync(ulong attempt, CancellationToken cancellationToken) => AtSourceAsync(static () => true);

        public Task<long> VerifyAsync(CancellationToken cancellationToken)
            => model.LacksDelete ? throw new PromotionException("the hashes differ") : CatchUpAsync(cancellationToken);

        public Task<bool> IsSourceCompactedAsync(long revision, CancellationToken cancellationToken) => AtSourceAsync(() => model.LacksDelete);

        public Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellationToken) => AtSourceAsync<IReadOnlyList<AlarmMember>>(() => [.. model.Alarms]);

        public Task SetAlarmAsync(AlarmMember alarm, bool isActive, CancellationToken cancellationToken) => AtSourceAsync(() =>
        {
            model.SetAlarm(alarm, isActive);
            return true;
        });

        public Task<bool> IsFencedAsync(CancellationToken cancellationToken) => AtSourceAsync(() => !model.IsSourceWritable);

        public Task<(IReadOnlyList<string> Urls, IReadOnlyList<string> Unobserved)> ObserveAsync(CancellationToken cancellationToken)
            => AtSourceAsync<(IReadOnlyList<string>, IReadOnlyList<string>)>(static () => (["source"], []));

        public async Task AwaitStopAsync(IReadOnlyList<string> urls, CancellationToken cancellationToken)
        {
            if (await StepAsync(() => model.IsSourceRunning))
            {
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }
        }

        public string DescribeRunning() => "source";

        public Task ReportAsync(Kind kind, string text)
        {
            model.Output.Add(text);
            if (kind == Kind.Confirm)
            {
                AtConfirmation?.Invoke();
            }

            if (kind == Kind.StopSource)
            {
                (AtStopRequest ?? (() => model.IsSourceRunning = false))();
            }

            return Task.CompletedTask;
        }

        public Task AwaitAcknowledgementAsync() => StepAsync(static () => true);

        private static async Task<string?> OutcomeAsync(Func<Task> command)
        {
            try
            {
                await command();
                return null;
            }
            catch (Exception failure) when (failure is PromotionException or KilledException)
            {
                return failure is KilledException ? "killed" : failure.Message;
            }
        }

        private static PromotionState Begun(PromotionState state, ulong attempt, IReadOnlyList<string> sourceUrls)
            => new(StandbyPhase.Promoting, attempt, 0, [.. sourceUrls]) { Recorded = state.Recorded.Add(attempt) };

        private bool IsAt(PromotionState state, ulong attempt, long revision)
            => state.Phase == StandbyPhase.Promoting && state.Attempt == attempt && model.StandbyRevision == revision;

        private Task<PromotionState> ChangeAsync(Func<PromotionState, bool> isAllowed, Func<PromotionState, PromotionState> change)
            => StepAsync(() => model.State = isAllowed(model.State) ? change(model.State) : throw new PromotionException("conflict"));

        private Task<T> AtSourceAsync<T>(Func<T> effect) => StepAsync(() => model.IsSourceRunning ? effect() : throw new PromotionException("the source is down") { IsTransient = true });

        private async Task<T> StepAsync<T>(Func<T> effect)
        {
            bool isFaulty = _steps++ == faultyStep;
            if (isFaulty && Meanwhile is not null)
            {
                await Meanwhile();
            }

            switch (_isKilled ? Fault.KilledBefore : isFaulty ? fault : Fault.None)
            {
                case Fault.KilledBefore:
                    _isKilled = true;
                    throw new KilledException();
                case Fault.RequestLost:
                    throw new PromotionException("timeout") { IsTransient = true };
                case Fault.RequestDelayed:
                    model._delayed.Add(() => effect());
                    throw new PromotionException("timeout") { IsTransient = true };
            }

            var result = effect();
            model.Probe();
            _isKilled = isFaulty && fault == Fault.KilledAfter;
            return _isKilled ? throw new KilledException()
                : isFaulty && fault == Fault.ResponseLost ? throw new PromotionException("timeout") { IsTransient = true }
                : result;
        }
    }
}
