namespace ActorEtcd.Host.Server.Observability.Telemetry;

/// <summary>Where spans of requests go, and how many of them (etcd: <c>embed/config_tracing.go</c>).</summary>
/// <param name="Address">The collector's address for OTLP over gRPC in clear text, as host:port (etcd: <c>--distributed-tracing-address</c>).</param>
/// <param name="ServiceName">The resource's <c>service.name</c>.</param>
/// <param name="InstanceId">The resource's <c>service.instance.id</c>; empty for none.</param>
/// <param name="SamplesPerMillion">
/// The number of requests per million to sample when the client sends no trace context. A client's
/// own sampling decision always applies.
/// </param>
internal sealed record TracingOptions(string Address, string ServiceName, string InstanceId, int SamplesPerMillion)
{
    public const string DefaultAddress = "localhost:4317";
    public const int SamplesPerMillionMax = 1_000_000;
}
