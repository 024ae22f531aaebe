using ActorEtcd.Dispatch;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// Asks every member for its readiness. One survey runs at a time, which bounds the load that clients can put on the peers. Callers
/// that arrive meanwhile share the next one, so no result is older than its request.
/// </summary>
/// <param name="members">This member's current member list.</param>
/// <param name="confirm">Brings that list up to date. Returns null on success, otherwise this member's problem.</param>
/// <param name="readinessOf">Asks one member, within a timeout.</param>
internal sealed class ClusterSurvey(Func<MemberTable> members, Func<Task<string?>> confirm, Func<ActorEtcd.Members.Member, Task<MemberReadiness>> readinessOf)
{
    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;
    private Task<ClusterReadiness>? _next;

    public Task<ClusterReadiness> RunAsync()
    {
        lock (_gate)
        {
            return _next ??= RunAfterAsync(_running);
        }
    }

    private async Task<ClusterReadiness> RunAfterAsync(Task previous)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await InlineExecutor.YieldAsync();
        lock (_gate)
        {
            (_running, _next) = (_next!, null);
        }

        if (await confirm().ConfigureAwait(false) is { } problem)
        {
            return ClusterReadiness.Unknown($"the member that was asked {problem}; retry, or ask another member");
        }

        var reports = await Task.WhenAll(members().Members.Values.Select(readinessOf)).ConfigureAwait(false);

        // The list is read again because it may have changed while a silent member was awaited.
        return ClusterReadiness.Of(members(), reports);
    }
}
