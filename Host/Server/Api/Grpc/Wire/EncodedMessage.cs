namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>A message that is passed on as it came.</summary>
internal readonly struct EncodedMessage(ReadOnlyMemory<byte> bytes) : IGrpcPieces
{
    public long ComputeSize() => bytes.Length;

    public void WriteTo(ref WireWriter writer) => writer.WriteRaw(bytes.Span);

    public IEnumerable<ReadOnlyMemory<byte>> Pieces() => [bytes];
}
