namespace ActorEtcd.Host.Client.Http2;

/// <summary>The headers that HTTP/2 and gRPC themselves look at.</summary>
internal enum HeaderKind
{
    Other,
    HttpStatus,
    GrpcStatus,
    GrpcMessage,
    Method,
    Scheme,
    Path,
    Authority,
    Host,
}
