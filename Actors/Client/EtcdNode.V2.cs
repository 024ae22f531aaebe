using ActorEtcd.Messages;
using ActorEtcd.V2;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>The v2 store. The caller checks permissions, because v2 users and roles are stored as v2 keys.</summary>
public sealed partial class EtcdNode
{
    /// <summary>The v2 store as applied by this member.</summary>
    internal V2Source V2 => _running.Replicated.V2;

    /// <summary>A change of the v2 store.</summary>
    internal ValueTask<V2Result> V2Async(V2Request request) => V2Async(request, caller: null);

    internal async ValueTask<V2Result> V2Async(V2Request request, Caller? caller)
        => (V2Result)await SubmitAsync(request, requester: null, caller).ConfigureAwait(false);

    /// <summary>Reads the v2 store.</summary>
    /// <param name="path">A normalized path.</param>
    /// <param name="isRecursive">Include all descendants.</param>
    /// <param name="isQuorum">Make the read linearizable.</param>
    /// <param name="now">Unix nanoseconds, for times to live.</param>
    internal async ValueTask<(V2Event? Event, V2Error? Error)> V2GetAsync(string path, bool isRecursive, bool isQuorum, long now)
    {
        if (isQuorum)
        {
            await LinearizeAsync().ConfigureAwait(false);
        }

        var (found, error) = V2.State.Get(path, isRecursive, now);
        V2.Counters.CountGet(isRecursive, isSuccess: error is null);
        return (found, error);
    }

    /// <summary>Registers a v2 watcher.</summary>
    internal void V2Watch(V2Watch watch) => _running.Actors.V2Watch.Tell(watch);

    /// <summary>Unregisters a v2 watcher.</summary>
    internal void V2Unwatch(IV2Watcher watcher) => _running.Actors.V2Watch.Tell(new V2Unwatch(watcher));
}
