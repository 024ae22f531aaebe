using ActorEtcd.Host.Server;
using Xunit;

namespace ActorEtcd.Specs.Host.Server;

/// <summary>A cancelled start exits with 0, so a failure must never be taken for one.</summary>
public sealed class EtcdServerStartSpec
{
    [Fact]
    public async Task Start_that_fails_just_after_listening_is_not_cancelled()
    {
        for (var attempt = 0; attempt < 1000; attempt++)
        {
            var (listening, exit) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
            var started = EtcdServer.UntilListeningAsync(listening.Task, exit.Task);

            listening.SetResult();
            exit.SetResult();

            Assert.Null(await Record.ExceptionAsync(() => started));
        }
    }

    [Fact]
    public Task Start_that_is_stopped_before_listening_is_cancelled() =>
        Assert.ThrowsAsync<OperationCanceledException>(static () => EtcdServer.UntilListeningAsync(new TaskCompletionSource().Task, Task.CompletedTask));
}
