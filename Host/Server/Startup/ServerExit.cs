#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Server;

/// <summary>Requests the server's exit with a code. The first request wins.</summary>
#pragma warning disable CA1001 // A source without a timer holds nothing to be freed, and the server may end at any later moment.
internal sealed class ServerExit
#pragma warning restore CA1001
{
    private readonly TaskCompletionSource<int> _code = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ending = new();

    /// <summary>Completes with the exit code when an exit is requested.</summary>
    public Task<int> Code => _code.Task;

    /// <summary>Cancelled when an exit is requested, to abort start-up.</summary>
    public CancellationToken Token => _ending.Token;

    /// <summary>Why the member has failed, if it has.</summary>
    internal string? Failure { get; set; }

    public bool TrySet(int code)
    {
        var isFirst = _code.TrySetResult(code);
        _ending.Cancel();
        return isFirst;
    }
}
