using ActorEtcd.Host.Server.Api.Grpc.Wire;
using Google.Protobuf;
using WatchResponse = ActorEtcd.Host.Protos.Etcdserverpb.WatchResponse;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Encodes a response as its client reads it, because many watchers share its events.</summary>
internal readonly struct WatchPieces(WatchResponse response) : IGrpcPieces
{
    public long ComputeSize() => response.CalculateSize();

    public void WriteTo(ref WireWriter writer) => writer.WriteRaw(response.ToByteArray());

    // Protobuf messages that follow each other are read as one. Only these three fields accompany events.
    public IEnumerable<ReadOnlyMemory<byte>> Pieces() => response.Events
        .Select(static one => new WatchResponse { Events = { one } })
        .Prepend(response.Events.Count == 0
            ? response
            : new() { Header = response.Header, WatchId = response.WatchId, Fragment = response.Fragment })
        .Select(static piece => (ReadOnlyMemory<byte>)piece.ToByteArray());
}
