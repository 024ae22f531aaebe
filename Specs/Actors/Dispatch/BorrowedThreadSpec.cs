using System.Collections.Concurrent;
using ActorEtcd.Dispatch;
using Akka.Dispatch;
using Xunit;

namespace ActorEtcd.Specs.Actors.Dispatch;

/// <summary>What <see cref="InlineExecutor.RunOnBorrowedThread"/> keeps on its thread, and what it must not keep.</summary>
public sealed class BorrowedThreadSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly List<string> _here = [];
    private readonly BlockingCollection<string> _elsewhere = [];
    private int _lent;

    [Fact]
    public async Task Wait_for_the_disk_begins_when_the_connection_has_given_the_thread_back()
    {
        await LendAsync(Work("write"));
        Assert.Equal(["read", "write"], _here);
    }

    [Fact]
    public async Task Second_wait_for_the_disk_goes_to_the_pool()
    {
        await LendAsync(Work("write", () => InlineExecutor.ExecuteBlocking(Work("again"))));
        ExpectElsewhere("again");
    }

    [Fact]
    public async Task Kept_work_follows_the_response()
    {
        await LendAsync(Apply(Work("response")));
        Assert.Equal(["read", "apply", "response", "raft", "watch"], _here);
    }

    [Fact]
    public async Task Kept_work_does_not_wait_for_later_work()
    {
        await LendAsync(Apply(Work("response", () => InlineExecutor.Execute(Work("long", () => ExpectElsewhere("raft", "watch"))))));
        Assert.Equal(["read", "apply", "response", "long"], _here);
    }

    [Fact]
    public async Task Thread_that_is_not_lent_keeps_work_when_no_request_completes()
    {
        await RunAsync(Apply(Work("response")));
        Assert.Equal(["apply", "response", "raft", "watch"], _here);
    }

    [Fact]
    public async Task Thread_that_is_not_lent_keeps_nothing_behind_the_code_of_a_caller()
    {
        await RunAsync(Apply(Work("response", () => InlineExecutor.Complete(Work("caller", () => ExpectElsewhere("raft", "watch"))))));
        Assert.Equal(["apply", "response", "caller"], _here);
    }

    private Task RunAsync(Step first) => Task.Factory.StartNew(
        () =>
        {
            _lent = Environment.CurrentManagedThreadId;
            InlineExecutor.Open();
            InlineExecutor.Execute(first);
            InlineExecutor.Run();
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    private Step Apply(Step response) => Work("apply", () =>
    {
        InlineExecutor.Execute(response);
        InlineExecutor.DeferRestOfTurn();
        InlineExecutor.Execute(Work("watch"));
        InlineExecutor.Execute(Work("raft"));
    });

    private Task LendAsync(Step waiting)
    {
        var read = Work("read", () =>
        {
            _lent = Environment.CurrentManagedThreadId;
            InlineExecutor.Open(mustNotBlock: true);
            InlineExecutor.ExecuteBlocking(waiting);
            InlineExecutor.Run();
        });
        return Task.Factory.StartNew(() => InlineExecutor.RunOnBorrowedThread(read), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private void ExpectElsewhere(params string[] names) =>
        Assert.Equal(names, names.Select(_ => _elsewhere.TryTake(out var name, WaitTimeout) ? name : "nothing").Order().ToArray());

    private Step Work(string name, Action? action = null) => new(() =>
    {
        action?.Invoke();
        Action<string> note = Environment.CurrentManagedThreadId == _lent ? _here.Add : _elsewhere.Add;
        note(name);
    });

    private sealed class Step(Action action) : IRunnable
    {
        public void Run() => action();

        public void Execute() => action();
    }
}
