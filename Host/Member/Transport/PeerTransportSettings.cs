using Akka.Configuration;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The transport's section of the configuration, <c>akka.remote.etcd</c>.</summary>
internal sealed record PeerTransportSettings(long FrameBytesMax, long WaitingBytesMax, TimeSpan HandshakeTimeout, int HandshakesMax, long BytesPerSecondMax)
{
    public static PeerTransportSettings From(Akka.Configuration.Config config) => new(
        config.GetByteSize("frame-bytes-max") ?? throw Missing("frame-bytes-max"),
        MemoryPlan.PeerQueue.Fit(
            config.GetByteSize("waiting-bytes-max") ?? throw Missing("waiting-bytes-max"), HeapLimit.Bytes),
        config.GetTimeSpan("handshake-timeout", allowInfinite: false),
        config.GetInt("handshakes-max"),
        config.GetByteSize("bytes-per-second-max") ?? throw Missing("bytes-per-second-max"));

    private static ConfigurationException Missing(string key) => new($"akka.remote.etcd.{key} is missing");
}
