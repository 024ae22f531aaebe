using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Akka.Dispatch;

namespace ActorEtcd.Dispatch;

/// <summary>
/// Passes work from actor to actor on one thread. A request crosses about six actors, and on an idle machine waking another thread
/// costs more than processing the message. So the first mailbox that a request or a turn (one run of a mailbox) schedules runs next on
/// the same thread, and any others go to the thread pool. Invariant: work waits here for at most one turn (but see
/// <see cref="DeferRestOfTurn"/>), and a chain stops after <see cref="MaxTurns"/> turns. Nothing starves, and independent work still spreads
/// over the cores.
/// </summary>
internal static class InlineExecutor
{
    /// <summary>Turns that one thread runs in a row.</summary>
    public const int MaxTurns = 32;

    [ThreadStatic]
    private static ThreadSlot? Current;

    /// <summary>True in the server process, whose continuations never block and may therefore run inline on any thread.</summary>
    public static bool RequestersNeverBlock { get; set; }

    /// <summary>Makes this thread keep the first work item that it schedules, until <see cref="Run()"/> or <see cref="QueueToPool"/>.</summary>
    /// <param name="mustNotBlock">The caller needs the thread back promptly, so nothing that may block runs on it.</param>
    /// <param name="isBrief">The caller runs no client work until then.</param>
    public static void Open(bool mustNotBlock = false, bool isBrief = false)
    {
        var thread = Current ??= new ThreadSlot();
        (thread.IsOpen, thread.MustNotBlock, thread.IsBrief) = (true, mustNotBlock, isBrief);
    }

    /// <summary>Runs the work kept since <see cref="Open"/> on this thread, and the chain that follows from it.</summary>
    public static void Run()
    {
        if (Current is { } thread)
        {
            Run(thread, thread.TakeNext());
        }
    }

    /// <summary>Sends the work kept since <see cref="Open"/> to the thread pool.</summary>
    public static void QueueToPool()
    {
        if (Current is { } thread)
        {
            Close(thread, thread.TakeNext());
        }
    }

    /// <summary>
    /// Redirects this thread's request completions to the callback; null restores the default. Used by the single-threaded simulator.
    /// </summary>
    internal static void CompleteBy(Action<IThreadPoolWorkItem>? owner) => (Current ??= new ThreadSlot()).Owner = owner;

    /// <summary>Continues the caller on the thread pool, or through the callback of <see cref="CompleteBy"/>.</summary>
    internal static ConfiguredTaskAwaitable YieldAsync()
    {
        if (Current is not { Owner: not null })
        {
            return Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        var turn = new Pending<bool>();
        Task later = turn.Completion.AsTask();
        turn.TryComplete(true);
        return later.ConfigureAwait(false);
    }

    /// <summary>Runs the work next on this thread if the current turn has scheduled nothing else, otherwise on the thread pool.</summary>
    public static void Execute(IRunnable run)
    {
        // A mailbox that exhausted its throughput reschedules itself. For fairness it goes to the global queue.
        if (Current is not { IsOpen: true } thread || ReferenceEquals(StarvationGuard.Unwrap(thread.Running), StarvationGuard.Unwrap(run)))
        {
            Queue(run);
        }
        else if (thread.Next is null)
        {
            thread.Next = run;
            if (!thread.IsBrief)
            {
                StarvationGuard.Watch(run);
            }
        }
        else if (thread.IsDeferring)
        {
            thread.Deferred.Push(run);
            StarvationGuard.Watch(run);
        }
        else
        {
            Queue(run);
        }
    }

    /// <summary>Like <see cref="Execute"/>, for work that blocks on I/O. It never runs on a thread that its owner needs back.</summary>
    public static void ExecuteBlocking(IRunnable run)
    {
        if (Current is not { IsOpen: true, MustNotBlock: true } thread)
        {
            Execute(run);
        }
        else if (thread is { Borrowed: BorrowPhase.OwnersWork, Blocking: null })
        {
            thread.Blocking = run;
        }
        else
        {
            Queue(run);
        }
    }

    /// <summary>
    /// Runs the work on a thread that may block once afterwards, so the resulting disk write and its continuation run here too. A
    /// single member then serves a lone write without waking another thread.
    /// </summary>
    public static void RunOnBorrowedThread(IThreadPoolWorkItem work)
    {
        var thread = Current ??= new ThreadSlot();
        thread.Borrowed = BorrowPhase.OwnersWork;
        work.Execute();
        var run = thread.Blocking;
        (thread.Borrowed, thread.Blocking) = (BorrowPhase.Chain, null);
        while (run is not null)
        {
            // The owner needs its thread back, so run no application code and do not block again.
            thread.MustNotBlock = true;
            Run(thread, run);
            thread.Deferred.TryPop(out run);
        }

        thread.Borrowed = BorrowPhase.None;
    }

    /// <summary>
    /// Called when a turn has scheduled the actor that responds to requests. The turn's other work then runs here afterwards, or moves to the
    /// pool if a later turn schedules more. Only on a thread from <see cref="RunOnBorrowedThread"/> does it also wait for a response.
    /// </summary>
    public static void DeferRestOfTurn()
    {
        if (Current is { Running: not null } thread)
        {
            thread.IsDeferring = true;
        }
    }

    /// <summary>Called before a turn does slow work. What waits for the end of the turn moves to the pool.</summary>
    public static void ReleaseWaitingWork()
    {
        if (Current is not { Running: not null } thread)
        {
            return;
        }

        if (thread.TakeNext() is { } next)
        {
            Queue(next);
        }

        QueueDeferred(thread);
        if (thread.TakeCompletion(out var completion))
        {
            ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
        }
    }

    /// <summary>
    /// Runs a request's continuation at the end of this thread's chain, or on the pool if other work is waiting. The continuation is
    /// the caller's code, so it never runs inside an actor's turn.
    /// </summary>
    internal static void Complete(IThreadPoolWorkItem completion)
    {
        if (Current is { Owner: { } owner })
        {
            owner(completion);
        }
        else if (Current is { IsOpen: true, Completion: null } thread)
        {
            thread.Completion = completion;
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: true);
        }
    }

    private static void Queue(IRunnable run)
    {
        StarvationGuard.Watch(run);
        ThreadPool.UnsafeQueueUserWorkItem(new PoolItem(run), preferLocal: false);
    }

    private static void QueueDeferred(ThreadSlot thread)
    {
        while (thread.Deferred.TryPop(out var deferred))
        {
            Queue(deferred);
        }
    }

    private static void Run(ThreadSlot thread, IRunnable? run)
    {
        thread.IsOpen = true;
        try
        {
            for (var turns = 0; run is not null && turns < MaxTurns; turns++)
            {
                (thread.Running, thread.IsBrief) = (run, StarvationGuard.IsGuarded(run));
                run.Run();
                run = thread.TakeNext();
                if (run is not null && !thread.IsDeferring)
                {
                    QueueDeferred(thread);
                }
                else if (run is null && thread.Completion is null)
                {
                    thread.Deferred.TryPop(out run);
                }

                thread.IsDeferring = false;
                if (run is not null && thread.TakeCompletion(out var completion))
                {
                    ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: true);
                }
            }
        }
        finally
        {
            thread.Running = null;
            if (thread.Borrowed != BorrowPhase.Chain)
            {
                QueueDeferred(thread);
            }

            Close(thread, run ?? thread.TakeNext());
        }
    }

    private static void Close(ThreadSlot thread, IRunnable? left)
    {
        var mustNotBlock = thread.MustNotBlock;
        (thread.IsOpen, thread.MustNotBlock) = (false, false);
        if (left is not null)
        {
            Queue(left);
        }

        if (thread.TakeCompletion(out var completion))
        {
            if (mustNotBlock && !RequestersNeverBlock)
            {
                ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
            }
            else
            {
                completion.Execute();
            }
        }
    }

    /// <summary>How far <see cref="RunOnBorrowedThread"/> has got on a thread.</summary>
    private enum BorrowPhase
    {
        None,

        /// <summary>The work that was passed in runs, and may leave one blocking item for the chain.</summary>
        OwnersWork,

        /// <summary>That item runs, and then the turns that follow from it.</summary>
        Chain,
    }

    private sealed class ThreadSlot
    {
        /// <summary>The thread keeps the first work item that it schedules, as <see cref="Next"/>.</summary>
        public bool IsOpen { get; set; }

        /// <summary>The thread's owner needs it back promptly.</summary>
        public bool MustNotBlock { get; set; }

        /// <summary>What runs now is consensus work, so <see cref="Next"/> will not wait long.</summary>
        public bool IsBrief { get; set; }

        public BorrowPhase Borrowed { get; set; }

        /// <summary>From <see cref="DeferRestOfTurn"/> to the end of the turn.</summary>
        public bool IsDeferring { get; set; }

        public IRunnable? Blocking { get; set; }

        public Stack<IRunnable> Deferred { get; } = new();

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

    private sealed class PoolItem(IRunnable run) : IThreadPoolWorkItem
    {
        public void Execute() => Run(Current ??= new ThreadSlot(), run);
    }
}
