using ActorEtcd.Host.Client.GrpcClient;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>The benchmarked unary methods. Responses are not decoded; only their length is returned.</summary>
internal sealed class BenchMethods
{
    public GrpcMethod<ReadOnlyMemory<byte>, int> Put { get; } = Counting(EtcdMethods.Kv, "Put");

    public GrpcMethod<ReadOnlyMemory<byte>, int> Range { get; } = Counting(EtcdMethods.Kv, "Range");

    public GrpcMethod<ReadOnlyMemory<byte>, int> Txn { get; } = Counting(EtcdMethods.Kv, "Txn");

    public GrpcMethod<ReadOnlyMemory<byte>, int> LeaseGrant { get; } = Counting(EtcdMethods.LeaseService, "LeaseGrant");

    private static GrpcMethod<ReadOnlyMemory<byte>, int> Counting(string service, string name)
    {
        return GrpcMethod.Encoded(service, name, static bytes => bytes.Length);
    }
}
