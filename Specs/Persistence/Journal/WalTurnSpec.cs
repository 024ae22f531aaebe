using ActorEtcd.Dispatch;
using ActorEtcd.Persistence.Journal;
using Akka.Dispatch;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Journal;

/// <summary>A log that the thread of an actor writes, directly after the actor's turn.</summary>
public sealed class WalTurnSpec
{
    private readonly MemoryFileSystem _files = new();
    private readonly List<int> _flushedBy = [];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Append_of_a_turn_is_written_on_its_thread_where_that_may_wait(bool mayWait)
    {
        var threads = new WithoutFirstWriter(new WalThreads(() => mayWait));
        using WalWriter wal = WalHarness.Open(WalHarness.Options(_files) with { Threads = threads });
        _files.Before = Note;
        int thread = 0;
        await InTurn(() =>
        {
            thread = Environment.CurrentManagedThreadId;
            return wal.Append("a");
        });

        Assert.Equal(mayWait, _flushedBy[0] == thread);
    }

    [Fact]
    public void Append_on_a_thread_that_others_need_is_written_on_another()
    {
        using WalWriter wal = Open(mayWait: true);
        InlineExecutor.Open(mustNotBlock: true);
        int thread = Environment.CurrentManagedThreadId;
        Task append = wal.Append("a");
        InlineExecutor.Run();

        // Waits here: the pool could write on this thread once it is free.
        WalHarness.Finish(append, "the append");
        Assert.NotEqual(thread, _flushedBy[^1]);
    }

    [Fact]
    public async Task Append_that_arrives_during_a_write_is_written_by_a_log_thread()
    {
        using var appended = new ManualResetEventSlim();
        using (WalWriter wal = Open(mayWait: true))
        {
            Task? second = null;
            _files.Before = operation =>
            {
                Note(operation);
                if (operation == "flush" && second is null)
                {
                    second = Task.Run(() =>
                    {
                        Task append = wal.Append("b");
                        appended.Set();
                        return append;
                    });
                    Assert.True(appended.Wait(WalHarness.WaitTimeout), "waited for an append beside the flush");
                }
            };
            await InTurn(() => wal.Append("a"));
            await second!.WaitAsync(WalHarness.WaitTimeout);
            Assert.NotEqual(_flushedBy[^2], _flushedBy[^1]);
        }

        Assert.Equal(["a", "b"], WalHarness.ReadAll(WalHarness.Options(_files)).Records);
    }

    [Fact]
    public async Task Full_segments_are_followed_by_prepared_ones()
    {
        using WalWriter wal = Open(mayWait: true);
        for (int i = 0; i < 20; i++)
        {
            await InTurn(() => wal.Append(new string('x', 300)));
            Assert.True(
                SpinWait.SpinUntil(() => _files.List(WalHarness.Directory).Any(path => path.EndsWith(WalSegment.PreparedName, StringComparison.Ordinal)), WalHarness.WaitTimeout),
                "waited for the next segment to be prepared");
        }
    }

    private static Task InTurn(Func<Task> turn)
    {
        var done = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        InlineExecutor.Execute(new ActionRunnable(() => done.SetResult(turn())));
        return done.Task.Unwrap().WaitAsync(WalHarness.WaitTimeout);
    }

    private WalWriter Open(bool mayWait)
    {
        _files.Before = Note;
        return WalHarness.Open(WalHarness.Options(_files) with { Threads = new WalThreads(() => mayWait) });
    }

    private void Note(string operation)
    {
        if (operation == "flush")
        {
            _flushedBy.Add(Environment.CurrentManagedThreadId);
        }
    }

    /// <summary>The thread that a log starts when it opens would take an append that comes before it is idle.</summary>
    private sealed class WithoutFirstWriter(WalThreads threads) : IWalThreads
    {
        private int _starts;

        public int IdleMax => threads.IdleMax;

        public void StartWriter(Func<bool> turn)
        {
            if (Interlocked.Increment(ref _starts) > 1)
            {
                threads.StartWriter(turn);
            }
        }

        public bool TryWriteNext(IRunnable turn) => threads.TryWriteNext(turn);

        public Task Run(Action work) => threads.Run(work);
    }
}
