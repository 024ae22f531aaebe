using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>A running node. Its calls yield, because an actor completes them, and its thread must not continue with files or sockets.</summary>
internal sealed class StandbyNode(EtcdNode node) : IStandbyNode
{
    public StoreView View => node.View;

    public AuthState Auth => node.Auth;

    public MemberTable Members => node.Members;

    public bool IsLeader => node.Status.Leader == node.Settings.Raft.Id;

    public long MemoryQuotaBytes => node.Settings.MemoryQuotaBytes;

    public IEnumerable<string> Obstacles()
    {
        foreach (var alarm in node.Alarms)
        {
            yield return Fence.IsFence(alarm)
                ? $"a standby of this standby has fenced it ({Fence.Describe(alarm)}); if that one was promoted, this one is outdated and must stay fenced; "
                    + "otherwise abort that promotion, and run 'etcdctl alarm disarm --fence' here if the alarm remains"
                : $"the standby has an alarm ({Fence.Describe(alarm)}); remove its cause and disarm it";
        }

        long used = SpaceUse.LiveBytes(node.View, node.V2.State);
        if (used >= node.Settings.QuotaBytes)
        {
            yield return $"the data ({used} bytes) fills the standby's quota; raise --quota-backend-bytes on its members";
        }

        if (node.MemoryBytes >= node.MemoryQuota.EnforcedBytes)
        {
            yield return "the data fills the standby's memory quota; raise the memory limit of its members";
        }

        if (node.Settings.Apply.Space.IsFull)
        {
            yield return "this member's disk is full; free some space";
        }
    }

    public async Task LinearizeAsync(CancellationToken cancellationToken)
        => await node.LinearizeAsync().AsTask().Observed().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public async Task<CapturedState> CaptureStateAsync(CancellationToken cancellationToken)
        => await node.CaptureStateAsync().AsTask().Observed().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public async Task SubmitAsync(StandbyRequest request, CancellationToken cancellationToken)
        => await node.StandbyAsync(request).AsTask().Observed().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public async Task DeclareAsync(DeclareUsersRequest request, CancellationToken cancellationToken)
        => await node.ApplyAuthFileAsync(request).AsTask().Observed().WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    public Task<T> RunLongAsync<T>(Func<T> work, CancellationToken cancellationToken)
        => Task.Factory.StartNew(work, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
