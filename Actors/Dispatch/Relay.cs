using System.Diagnostics.CodeAnalysis;
using Akka.Dispatch;

namespace ActorEtcd.Dispatch;

/// <summary>
/// Hands work from actor to actor without a change of thread. A request crosses half a dozen actors, and on an idle
/// machine each wake-up of another thread costs more than the actor's whole turn: without this, three members answer one
/// client's linearizable ranges 1.1 times as late, for 1.25 times the processor time, and a member alone 1.3 times as late. Puts gain
/// less. So the first mailbox that a request or a turn wakes runs on the same thread, directly afterwards, and whatever else it wakes
/// goes to the thread pool as usual.
/// Invariant: nothing waits here for longer than one turn (but see <see cref="KeepRest"/>), and a run ends after
/// <see cref="LegsMax"/> turns; so nothing starves, and independent work still spreads over the cores.
/// </summary>
internal static class Relay
{
    /// <summary>Turns that one thread runs in a row.</summary>
    public const int LegsMax = 32;

    [ThreadStatic]
    private static Lane? ThreadLane;

    /// <summary>
    /// True in a process where whoever waits for requests is the server's own code, which never blocks: it then goes on at once, on any
    /// thread.
    /// </summary>
    public static bool RequestersNeverBlock { get; set; }

    /// <summary>
    /// From now on this thread keeps the first piece of work that it causes, until <see cref="Run()"/> or <see cref="PassOn"/>.
    /// </summary>
    /// <param name="isNeeded">Others wait for what this thread does next, so nobody who may block goes on here.</param>
    public static void Open(bool isNeeded = false)
    {
        var lane = ThreadLane ??= new Lane();
        (lane.IsOpen, lane.IsNeeded) = (true, isNeeded);
    }

    /// <summary>Runs on this thread what came up since <see cref="Open"/>, and what that brings up.</summary>
    public static void Run()
    {
        if (ThreadLane is { } lane)
        {
            Run(lane, lane.TakeNext());
        }
    }

    /// <summary>Gives what came up since <see cref="Open"/> to the thread pool.</summary>
    public static void PassOn()
    {
        if (ThreadLane is { } lane)
        {
            Close(lane, lane.TakeNext());
        }
    }

    /// <summary>
    /// From now on the owner is given what completes on this thread, in place of the pool; null ends it. For a host that
    /// does everything on one thread in an order of its own.
    /// </summary>
    internal static void CompleteBy(Action<IThreadPoolWorkItem>? owner) => (ThreadLane ??= new Lane()).Owner = owner;

    /// <summary>Runs the work on this thread soon if it is in a turn that woke nothing yet, otherwise on the pool.</summary>
    public static void Execute(IRunnable run)
    {
        // A mailbox that used up its turn wakes itself: it goes to the back of everybody's queue.
        if (ThreadLane is not { IsOpen: true } lane || ReferenceEquals(lane.Running, run))
        {
            Queue(run);
        }
        else if (lane.Next is null)
        {
            lane.Next = run;
        }
        else if (lane.IsKeeping)
        {
            lane.Kept.Push(run);
        }
        else
        {
            Queue(run);
        }
    }

    /// <summary>As <see cref="Execute"/>, for work that waits for a device: never on a thread while others need it.</summary>
    public static void ExecuteWaiting(IRunnable run)
    {
        if (ThreadLane is not { IsOpen: true, IsNeeded: true } lane)
        {
            Execute(run);
        }
        else if (lane is { IsLent: true, Waiting: null })
        {
            lane.Waiting = run;
        }
        else
        {
            Queue(run);
        }
    }

    /// <summary>
    /// Does the work on a thread that nobody needs afterwards: so the wait for a device that the work causes follows here, and all that
    /// comes of it. A member alone then answers a lone write without waking any other thread.
    /// </summary>
    public static void Lend(IThreadPoolWorkItem work)
    {
        var lane = ThreadLane ??= new Lane();
        lane.IsLent = true;
        work.Execute();
        var run = lane.Waiting;
        (lane.IsLent, lane.Waiting, lane.IsSpare) = (false, null, true);
        while (run is not null)
        {
            // The owner wants its thread back: no foreign code, and no second wait.
            lane.IsNeeded = true;
            Run(lane, run);
            lane.Kept.TryPop(out run);
        }

        lane.IsSpare = false;
    }

    /// <summary>
    /// This turn has woken the actor that answers a request. After the wait of <see cref="Lend"/>, whatever else it wakes runs on this
    /// thread too, behind the answer; it goes to the pool as soon as a later turn brings up more work.
    /// </summary>
    public static void KeepRest()
    {
        if (ThreadLane is { IsSpare: true, Running: not null } lane)
        {
            lane.IsKeeping = true;
        }
    }

    /// <summary>
    /// Completes a request: as the last act of this thread's run if nothing else came up, otherwise on the pool. What
    /// waits for the request is foreign code, so it never runs within a turn.
    /// </summary>
    internal static void Complete(IThreadPoolWorkItem completion)
    {
        if (ThreadLane is { Owner: { } owner })
        {
            owner(completion);
        }
        else if (ThreadLane is { IsOpen: true, Completion: null } lane)
        {
            lane.Completion = completion;
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: true);
        }
    }

    private static void Queue(IRunnable run) => ThreadPool.UnsafeQueueUserWorkItem(new Leg(run), preferLocal: false);

    private static void Run(Lane lane, IRunnable? run)
    {
        lane.IsOpen = true;
        try
        {
            for (var legs = 0; run is not null && legs < LegsMax; legs++)
            {
                lane.Running = run;
                run.Run();
                run = lane.TakeNext();
                while (run is not null && !lane.IsKeeping && lane.Kept.TryPop(out var kept))
                {
                    Queue(kept);
                }

                lane.IsKeeping = false;
                if (run is not null && lane.TakeCompletion(out var completion))
                {
                    ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: true);
                }
            }
        }
        finally
        {
            lane.Running = null;
            Close(lane, run ?? lane.TakeNext());
        }
    }

    private static void Close(Lane lane, IRunnable? left)
    {
        var isNeeded = lane.IsNeeded;
        (lane.IsOpen, lane.IsNeeded) = (false, false);
        if (left is not null)
        {
            Queue(left);
        }

        if (lane.TakeCompletion(out var completion))
        {
            if (isNeeded && !RequestersNeverBlock)
            {
                ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
            }
            else
            {
                completion.Execute();
            }
        }
    }

    /// <summary>What one thread keeps for itself.</summary>
    private sealed class Lane
    {
        public bool IsOpen { get; set; }

        public bool IsNeeded { get; set; }

        /// <summary>Within the work of <see cref="Lend"/>.</summary>
        public bool IsLent { get; set; }

        /// <summary>Within what follows that work.</summary>
        public bool IsSpare { get; set; }

        /// <summary>From <see cref="KeepRest"/> to the end of the turn.</summary>
        public bool IsKeeping { get; set; }

        public IRunnable? Waiting { get; set; }

        public Stack<IRunnable> Kept { get; } = new();

        public Action<IThreadPoolWorkItem>? Owner { get; set; }

        public IRunnable? Running { get; set; }

        public IRunnable? Next { get; set; }

        public IThreadPoolWorkItem? Completion { get; set; }

        public IRunnable? TakeNext()
        {
            var next = Next;
            Next = null;
            return next;
        }

        public bool TakeCompletion([NotNullWhen(true)] out IThreadPoolWorkItem? completion)
        {
            completion = Completion;
            Completion = null;
            return completion is not null;
        }
    }

    private sealed class Leg(IRunnable run) : IThreadPoolWorkItem
    {
        public void Execute() => Run(ThreadLane ??= new Lane(), run);
    }
}
