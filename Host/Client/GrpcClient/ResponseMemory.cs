namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>
/// Gives each adopted response an array. A <see cref="GrpcCallException"/> fails only that call.
/// </summary>
internal class ResponseMemory
{
    public static ResponseMemory Unbounded { get; } = new();

    /// <summary>The shared pool would keep a buffer of every size on the way to a larger message.</summary>
    public virtual int AdoptedBytesMin => 64 * 1024;

    /// <summary>For a response that fits into the stream's window, and therefore cannot be held back.</summary>
    public virtual byte[] Take(int length) => HeapLimit.NewBytes(length);

    /// <summary>For a larger one. The server is held back meanwhile.</summary>
    public virtual ValueTask<byte[]> TakeAsync(int length, Func<bool> hasCallEnded) => new(Take(length));
}
