using System.Collections.Concurrent;
using Akka.Dispatch;

namespace ActorEtcd.Dispatch;

/// <summary>
/// Keeps consensus work from waiting behind client work. Such work is scheduled through <see cref="InlineExecutor"/> like any other, which is
/// fastest. If it has not started after one to two <see cref="Interval"/>s, because the thread pool is backlogged or its thread is in a
/// long turn, a dedicated thread runs it, and then the consensus work that it schedules. Whichever thread comes first runs it, once.
/// </summary>
internal static class StarvationGuard
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly ConcurrentQueue<GuardedTurn> Scheduled = new();
    private static readonly AutoResetEvent Wake = new(initialState: false);

    private static int IsParked;

    /// <summary>The work that the guard's thread runs next; null on other threads.</summary>
    [ThreadStatic]
    private static Queue<GuardedTurn>? ThreadReady;

    static StarvationGuard() => new Thread(Supervise) { IsBackground = true, Name = "consensus" }.UnsafeStart();

    /// <summary>Wraps the work, which must not block, for scheduling.</summary>
    public static IRunnable Guard(IRunnable work)
    {
        var turn = new GuardedTurn(work);
        ThreadReady?.Enqueue(turn);
        return turn;
    }

    public static bool IsGuarded(IRunnable run) => run is GuardedTurn;

    /// <summary>Starts the clock for guarded work that may have to wait. Work that follows a brief turn needs none, which lets this thread sleep.</summary>
    public static void Watch(IRunnable run)
    {
        if (run is not GuardedTurn turn)
        {
            return;
        }

        Scheduled.Enqueue(turn);
        if (Interlocked.Exchange(ref IsParked, 0) == 1)
        {
            Wake.Set();
        }
    }

    /// <summary>The work itself, without its wrapper.</summary>
    public static IRunnable? Unwrap(IRunnable? run) => run is GuardedTurn turn ? turn.Work : run;

#pragma warning disable RS0030 // This is a thread of the executor, not an actor, and the simulator replaces the executor.
    private static void Supervise()
    {
        var ready = ThreadReady = new Queue<GuardedTurn>();
        var watched = new Queue<GuardedTurn>();
        while (true)
        {
            if (watched.Count == 0)
            {
                ParkWhileIdle(ready);
            }

            TakeScheduled(watched);
            var until = Environment.TickCount64 + (long)Interval.TotalMilliseconds;
            while (until - Environment.TickCount64 is > 0 and var left)
            {
                if (!ready.TryDequeue(out var next))
                {
                    Thread.Sleep((int)left);
                    break;
                }

                next.Run();
            }

            while (watched.TryDequeue(out var turn))
            {
                if (!turn.HasStarted)
                {
                    ready.Enqueue(turn);
                }
            }

            TakeScheduled(watched);
        }
    }
#pragma warning restore RS0030

    // Never peek: a concurrent queue then keeps the items that it has dequeued, and with them stopped actor systems.
    private static void TakeScheduled(Queue<GuardedTurn> watched)
    {
        for (var left = Scheduled.Count; left > 0 && Scheduled.TryDequeue(out var turn); left--)
        {
            if (!turn.HasStarted)
            {
                watched.Enqueue(turn);
            }
        }
    }

    private static void ParkWhileIdle(Queue<GuardedTurn> ready)
    {
        if (ready.Count > 0 || !Scheduled.IsEmpty)
        {
            return;
        }

        Interlocked.Exchange(ref IsParked, 1);
        if (Scheduled.IsEmpty)
        {
            Wake.WaitOne();
        }
    }

    private sealed class GuardedTurn(IRunnable work) : IRunnable
    {
        private int _hasStarted;

        public IRunnable Work => work;

        public bool HasStarted => Volatile.Read(ref _hasStarted) == 1;

        public void Run()
        {
            if (Interlocked.Exchange(ref _hasStarted, 1) == 0)
            {
                work.Run();
            }
        }

        public void Execute() => Run();
    }
}
