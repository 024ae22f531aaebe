using ActorEtcd.Client;
using ActorEtcd.Specs.Actors.Raft;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Requests that arrive before the member serves.</summary>
public sealed class ServingGateSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Request_waits_until_the_member_serves()
    {
        var node = CatchingUp(WaitTimeout);
        var waiting = WaitAsync(node);
        Assert.False(waiting.IsCompleted || node.IsServing);

        node.Serving.Published();

        await waiting;
        Assert.True(node.IsServing);
    }

    [Fact]
    public async Task Request_fails_after_the_request_timeout()
        => Assert.Equal(EtcdError.NoLeader, await ErrorOfAsync(WaitAsync(CatchingUp(TimeSpan.FromMilliseconds(1)))));

    [Fact]
    public async Task Request_fails_when_the_node_stops()
    {
        var node = CatchingUp(WaitTimeout);
        var waiting = WaitAsync(node);

        node.Serving.Close();

        Assert.Equal(EtcdError.Stopped, await ErrorOfAsync(waiting));
        Assert.Equal(EtcdError.Stopped, await ErrorOfAsync(WaitAsync(node)));
    }

    [Fact]
    public async Task Request_beyond_the_queue_limit_fails_at_once_and_a_cancelled_one_frees_its_place()
    {
        var node = CatchingUp(WaitTimeout);
        using var cancel = new CancellationTokenSource();
        var first = WaitAsync(node, cancel.Token);
        Assert.True(WaitAsync(node).IsFaulted);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        var next = WaitAsync(node);
        node.Serving.Published();
        await next;
    }

    private static EtcdNode CatchingUp(TimeSpan timeout)
    {
        var edge = new EdgeNode(ActorRefs.Nobody, settings => settings with { Requests = settings.Requests with { RequestTimeout = timeout, PendingMax = 1 } });
        edge.Node.Serving.CatchingUp();
        return edge.Node;
    }

    private static Task WaitAsync(EtcdNode node, CancellationToken cancellationToken = default) => node.WaitUntilServingAsync(cancellationToken).AsTask();

    private static async Task<EtcdError> ErrorOfAsync(Task waiting) => (await Assert.ThrowsAsync<EtcdException>(() => waiting)).Error;
}
