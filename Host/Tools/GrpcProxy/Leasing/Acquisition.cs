using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>An in-flight attempt to acquire ownership of a key. There is at most one per key.</summary>
internal sealed class Acquisition(ByteString key, long lease)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ByteString Key => key;

    /// <summary>The session lease to which the leasing key is attached.</summary>
    public long Lease => lease;

    /// <summary>The latest revision at which the watch saw the leasing key revoked or deleted during this attempt.</summary>
    public long DisputedAt { get; set; }

    public Task Done => _done.Task;

    public void End() => _done.TrySetResult();
}
