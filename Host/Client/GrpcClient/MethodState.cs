namespace ActorEtcd.Host.Client.GrpcClient;

/// <summary>A connection's per-method state: the encoded header block and a pool of reusable calls.</summary>
internal sealed class MethodState(GrpcMethod method)
{
    public GrpcMethod Method { get; } = method;

    /// <summary>Valid while nothing was added to the dynamic table since <see cref="BlockVersion"/>.</summary>
    public byte[]? Block { get; set; }

    public int BlockVersion { get; set; }

    public Stack<ClientCall> Idle { get; } = [];
}
