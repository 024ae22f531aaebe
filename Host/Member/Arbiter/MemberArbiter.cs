using ActorEtcd.Client;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using Akka.Configuration;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>
/// A member's arbiter, for one launch. Each call gets a thread, so that it waits neither for an earlier one nor for
/// the thread pool. Nothing waits for these threads, not even a stop.
/// </summary>
/// <param name="node">Null while the node starts.</param>
internal sealed class MemberArbiter(IRecordStore store, ulong clusterId, Func<EtcdNode?> node) : IArbiter, IDisposable
{
    private const string BucketClass = "ActorEtcd.Host.Backup.Arbiter.BucketRecords, ActorEtcd.Backup";

    /// <summary>Less than Raft waits, so that it learns the cause of a failure.</summary>
    private const int TimeoutPeriods = 4;

    /// <summary>Set before the first call. Null for a member that its data does not list yet.</summary>
    public LoneStart? LoneStart { get; set; }

    /// <summary>Does not contact the store.</summary>
    public static MemberArbiter Of(ArbiterSettings settings, RaftSettings raft, ulong clusterId, Func<EtcdNode?> node)
    {
        var timeout = TimeoutPeriods * raft.HealthPeriod;
        if (settings.Bucket is null)
        {
            var keys = new EtcdRecords(
                settings, timeout, clusterId, list => node() is { } own && OwnCluster.HasSent(own.Members, list));
            return new(keys, clusterId, node);
        }

        var type = Type.GetType(BucketClass)
            ?? throw new ConfigurationException("an arbiter in a bucket needs the package ActorEtcd.Backup");
        var probe = $"{clusterId:x}/probe-{raft.Id}";
        return new((IRecordStore)Activator.CreateInstance(type, settings.Bucket, probe, timeout)!, clusterId, node);
    }

    public void Begin(ArbiterCall call, Action<ArbiterResponse> respond)
    {
        try
        {
            new Thread(() => respond(ResponseTo(call))) { IsBackground = true, Name = "arbiter" }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            respond(new ArbiterResponse(call.Id, Record: null, "this process cannot start a thread"));
        }
    }

    public void Dispose() => store.Dispose();

    private ArbiterResponse ResponseTo(ArbiterCall call)
    {
        try
        {
            var record = RecordText.Parse(Run(call, $"{clusterId:x}/{call.Name:x}"));

            // Every claim follows a successful read.
            var mayStartAlone = call is ArbiterCall.Read && node() is not { Pair.HasMetPeer: true };
            return mayStartAlone && LoneStart?.Obstacle(record) is { } obstacle
                ? new ArbiterResponse(call.Id, Record: null, obstacle)
                : new ArbiterResponse(call.Id, record) { Restores = store.Restores };
        }
        catch (Exception failure)
        {
            return new ArbiterResponse(call.Id, Record: null, failure.Message.ReplaceLineEndings(" "));
        }
    }

    private string? Run(ArbiterCall call, string name) => call switch
    {
        ArbiterCall.Create => Create(name),
        ArbiterCall.Read => store.Read(name),
        ArbiterCall.Swap swap => store.Swap(name, RecordText.Of(swap.Expected), RecordText.Of(swap.Next)),
        ArbiterCall.Delete => Delete(name),
    };

    private string? Delete(string name)
    {
        store.Delete(name);
        return null;
    }

    private string? Create(string name)
    {
        var running = node() ?? throw new InvalidOperationException("this member is still starting");
        if (running.IsActiveStandby)
        {
            throw new InvalidOperationException("a standby cannot have one until it is promoted");
        }

        // Raising the level reconnects the members, which an arbiter that does not work is not worth.
        _ = store.Read(name);
        running.UseLevelAsync(FeatureTable.ArbiterLevel).AsTask().GetAwaiter().GetResult();
        return store.Swap(name, expected: null, RecordText.Of(ArbiterRecord.Closed));
    }
}
