using ActorEtcd.Dispatch;
using ActorEtcd.Host.Backup.Writing;
using Akka.Actor;

namespace ActorEtcd.Host.Backup;

/// <summary>
/// Drives a member's uploader, one step at a time. Steps compress and wait for the target, so they run outside the actor. It is not a
/// child of the node's root, whose children stop the node when they fail.
/// <code>
/// Tick      starts a step unless one is running
/// Burst     the same, or as soon as the running step has ended
/// Stepped   the step has ended
/// </code>
/// </summary>
internal sealed class BackupActor(BackupUploader uploader) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private bool _isStepping;
    private bool _hasBurst;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(BackupUploader uploader) => Akka.Actor.Props.Create(() => new BackupActor(uploader));

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick: Step(); break;
            case Burst: _hasBurst = true; break;
            case Stepped: _isStepping = false; break;
            default: Unhandled(message); break;
        }

        if (_hasBurst)
        {
            Step();
        }
    }

    private void Step()
    {
        if (!_isStepping)
        {
            (_isStepping, _hasBurst) = (true, false);
            _ = Task.Run(uploader.StepAsync).PipeTo(Self, success: static () => Stepped.Instance, failure: static _ => Stepped.Instance);
        }
    }

    internal sealed class Burst : INodeMessage;

    private sealed class Tick : INodeMessage
    {
        public static readonly Tick Instance = new();
    }

    private sealed class Stepped : INodeMessage
    {
        public static readonly Stepped Instance = new();
    }
}
