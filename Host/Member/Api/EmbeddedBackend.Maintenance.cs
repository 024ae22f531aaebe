using System.Security.Cryptography;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Member.Api;

// Compaction, status and snapshots.
internal sealed partial class EmbeddedBackend
{
    public async Task CompactAsync(long revision, CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        node.RefuseInOutage(RequestClass.Read);
        await node.CompactAsync(new CompactionRequest(revision)).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task<EtcdStatus> StatusAsync(CancellationToken cancellationToken)
        => StatusOf(await NodeAsync(cancellationToken).ConfigureAwait(false));

    public async Task SnapshotAsync(Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        node.RefuseInOutage(RequestClass.Read);
        node.RefuseWhileLoading();
        await node.LinearizeAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var database = await PlanAsync(node, cancellationToken).ConfigureAwait(false);
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            foreach (var block in database.Blocks(cancellationToken))
            {
                hash.AppendData(block.Span);
                await write(block).ConfigureAwait(false);
            }

            await write(hash.GetHashAndReset()).ConfigureAwait(false);
        }
        catch (SegmentCorruptedException corruption)
        {
            node.RequestRepair(corruption);
            throw new EtcdException(EtcdError.Corrupt, corruption.Message);
        }
    }

    // May read the whole store without a pause, which the threads of the pool should not do.
    private static async Task<BboltWriter> PlanAsync(EtcdNode node, CancellationToken stop)
    {
        var state = await node.CaptureStateAsync().WaitAsync(stop).ConfigureAwait(false);
        return await Task.Factory.StartNew(
            () => BboltWriter.Plan(EtcdExport.Buckets(state, node.Settings.ServerVersion, stop), stop),
            stop,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).ConfigureAwait(false);
    }

    private static EtcdStatus StatusOf(EtcdNode node)
    {
        var (view, settings) = (node.View, node.Settings);
        return new(settings.Raft.Id, node.Status.Leader, view.Revision, node.UsedBytesOf(view), settings.QuotaBytes);
    }

    private MemberGauges.Reading Measure() => new(
        Node is { IsCompletedSuccessfully: true, Result: var node } ? StatusOf(node) : null,
        _embedded?.Backup is { IsEnabled: true } backup ? backup.Status.Age : null);
}
