using ActorEtcd.Apply;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>The apply actor follows its <see cref="MaintenancePace"/>.</summary>
[Trait("Category", "Extended")]
public sealed class ApplyPauseSpec : LongTimeoutTestKit
{
    private const int Versions = 8 * ApplySettings.UpkeepItems;

    private readonly AppliedStore _applied = new();
    private readonly IActorRef _apply;

    public ApplyPauseSpec()
        : base(ConfigurationFactory.ParseString($"akka.scheduler.implementation = \"{typeof(SlowMachineScheduler).AssemblyQualifiedName}\"")
            .WithFallback(VirtualTimeScheduler.Config))
    {
        var listener = CreateTestProbe();
        _apply = Sys.ActorOf(ApplyActor.Props(
            _applied.Applier,
            new CheckpointManifest(0, 0, RaftConfiguration.Empty, StoreManifest.Empty, Bytes.Empty),
            new ApplyListeners(listener, listener, listener, listener),
            new ViewSource(_applied.Store.View),
            new ReplicatedSource(_applied.Applier.Members, _applied.Applier.Alarms, 0),
            new ApplySettings(SnapshotCount: 10 * Versions)));
        RaftCommand[] commands = [.. Enumerable.Range(0, Versions).Select(static i => AppliedStore.Put($"{i / 2}", "v")), new CompactionRequest(Versions + 1)];
        _apply.Tell(
            new ApplyCommitted(
                [.. commands.Select(static (command, i) => new LogEntry(i + 1, AppliedStore.Term, EntryKind.Command, CommandCodec.Encode((ulong)i + 1, command)))],
                commands.Length),
            listener);
    }

    [Fact]
    public void Compaction_of_an_idle_member_pauses_after_each_slice()
    {
        var paused = CompactedOnceIdle();
        Assert.InRange(paused, 1, Versions / 4);

        ((TestScheduler)Sys.Scheduler).Advance(MaintenancePace.Pause);

        Assert.InRange(CompactedOnceIdle(), paused + 1, Versions / 4);
    }

    [Fact]
    public async Task Compaction_that_a_client_awaits_stops_pausing()
    {
        CompactedOnceIdle();
        var done = new Pending<bool>();
        _apply.Tell(new AwaitCompaction(done));
        CompactedOnceIdle();

        ((TestScheduler)Sys.Scheduler).Advance(MaintenancePace.Pause);

        Assert.True(await done.Completion.AsTask().WaitAsync(TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public void Compaction_of_a_busy_member_keeps_pace_with_its_writes()
    {
        const int Writes = 200;
        var paused = CompactedOnceIdle();
        var put = CommandCodec.Encode(1, AppliedStore.Put("a", "v"));
        var entries = Enumerable.Range(Versions + 2, Writes)
            .Select(index => new LogEntry(index, AppliedStore.Term, EntryKind.Command, put));
        _apply.Tell(new ApplyCommitted([.. entries], Versions + 1 + Writes), TestActor);
        ExpectMsg<AppliedTo>();

        ((TestScheduler)Sys.Scheduler).Advance(MaintenancePace.Pause);

        Assert.InRange(CompactedOnceIdle() - paused, Writes, Versions);
    }

    private long CompactedOnceIdle()
    {
        // Without pauses, this many turns of the mailbox would finish the compaction.
        for (var turn = 0; turn < Versions / 10; turn++)
        {
            _apply.Tell(new Identify(null), TestActor);
            ExpectMsg<ActorIdentity>();
        }

        return _applied.Store.CompactedChanges;
    }

    /// <summary>Each look at the clock takes as long as a slice may. Timers fire only when the spec advances the time.</summary>
    private sealed class SlowMachineScheduler(Config config, ILoggingAdapter log) : TestScheduler(config, log), ITimeProvider
    {
        private long _ticks;

        TimeSpan ITimeProvider.HighResMonotonicClock => TimeSpan.FromTicks(Interlocked.Add(ref _ticks, MaintenancePace.SliceMin.Ticks));
    }
}
