namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>A message that can also be written in pieces, so that a large one is never fully buffered.</summary>
internal interface IGrpcPieces : IGrpcPayload
{
    /// <summary>The same bytes as <see cref="IGrpcPayload.WriteTo"/> writes. A piece is valid until the next is taken.</summary>
    IEnumerable<ReadOnlyMemory<byte>> Pieces();
}
