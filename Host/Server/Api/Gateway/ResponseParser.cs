using System.Buffers;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>Parses the responses that the gateway transcodes, including those of the deepest transactions.</summary>
internal static class ResponseParser
{
    // Each transaction adds two levels of messages, and the innermost operation a few. Protobuf's default limit is 100.
    private const int DepthMax = (2 * Messages.KvCodec.TxnDepthMax) + 8;

    /// <exception cref="GrpcStatusException">The response is malformed.</exception>
    public static IMessage Parse(MessageDescriptor type, in ReadOnlySequence<byte> bytes)
    {
        try
        {
            if (type != TxnResponse.Descriptor && type != ResponseOp.Descriptor)
            {
                return type.Parser.ParseFrom(bytes);
            }

            using var input = CodedInputStream.CreateWithLimits(new MemoryStream(bytes.ToArray()), int.MaxValue, DepthMax);
            return type.Parser.ParseFrom(input);
        }
        catch (InvalidProtocolBufferException error)
        {
            throw new GrpcStatusException(StatusCode.Internal, $"grpc: malformed response message: {error.Message}");
        }
    }
}
