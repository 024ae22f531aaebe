using System.Buffers;
using System.Collections.Concurrent;
using ActorEtcd.Host.Client.GrpcClient;
using Grpc.Core;

namespace ActorEtcd.Specs.Host.Support;

/// <summary>Our descriptions of RPCs as Grpc.Net.Client takes them.</summary>
internal static class WireMethod
{
    private static readonly ConcurrentDictionary<(object, MethodType), IMethod> Known = new();

    public static Method<Message<TRequest>, Message<TResponse>> Of<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, MethodType type)
        => (Method<Message<TRequest>, Message<TResponse>>)Known.GetOrAdd((method, type), _ => Make(method, type));

    private static Method<Message<TRequest>, Message<TResponse>> Make<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, MethodType type)
    {
        int name = method.Path.LastIndexOf('/');
        return new(type, method.Path[1..name], method.Path[(name + 1)..], RequestsOf(method), ResponsesOf(method));
    }

    private static Marshaller<Message<TRequest>> RequestsOf<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method) => new(
        (request, context) =>
        {
            byte[] bytes = new byte[method.Size(request.Value)];
            method.Write(request.Value, bytes);
            context.Complete(bytes);
        },
        static _ => throw new NotSupportedException());

    private static Marshaller<Message<TResponse>> ResponsesOf<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method) => new(
        static (_, _) => throw new NotSupportedException(),
        context => new Message<TResponse>(method.Parse(context.PayloadAsReadOnlySequence().ToArray())));
}

/// <summary>Grpc.Net.Client takes objects alone, and some of our messages are spans of memory.</summary>
internal sealed record Message<T>(T Value);
