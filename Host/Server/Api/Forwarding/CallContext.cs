using System.Text;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Api.Forwarding;

/// <summary>The credentials, deadline and cancellation of a client's call, forwarded to the cluster.</summary>
internal sealed class CallContext
{
    private const string TokenName = "token";
    private const int MetadataBytesMax = 8 * 1024;

    private static readonly string[] Names =
        [TokenName, "authorization", "hasleader", "client-api-version", "traceparent", CallOutcomes.Probe.Key];

    private readonly long? _deadlineAt;

    private CallContext(IReadOnlyList<KeyValuePair<string, string>>? metadata, TimeSpan? timeout, CancellationToken cancellation)
    {
        Metadata = metadata;
        Cancellation = cancellation;
        _deadlineAt = timeout is { } span ? Environment.TickCount64 + (long)Math.Ceiling(span.TotalMilliseconds) : null;
    }

    public IReadOnlyList<KeyValuePair<string, string>>? Metadata { get; }

    /// <summary>The client's credentials as one text, for comparison; empty if it sent none.</summary>
    public string Identity => field ??= string.Concat(
        (Metadata ?? []).Where(IsCredential).Select(static pair => $"{pair.Key}:{pair.Value.Length}:{pair.Value}"));

    public bool IsAnonymous => Metadata?.Any(IsCredential) != true;

    public bool RequiresLeader => Metadata?.Contains(new("hasleader", "true")) == true;

    public CancellationToken Cancellation { get; }

    /// <summary>The time left until the deadline; null if there is none.</summary>
    public TimeSpan? Remaining => _deadlineAt is { } at
        ? TimeSpan.FromMilliseconds(Math.Max(1, at - Environment.TickCount64))
        : null;

    public bool IsOver => _deadlineAt is { } at && Environment.TickCount64 >= at;

    /// <exception cref="GrpcStatusException">The client sends more metadata than fits a request's headers.</exception>
    public static CallContext Of(GrpcCall call) => new(MetadataOf(call), call.Remaining, call.CancellationToken);

    /// <summary>For the proxy's own calls.</summary>
    public static CallContext Own(TimeSpan? timeout, CancellationToken cancellation, bool requiresLeader = false)
        => new(requiresLeader ? [new("hasleader", "true")] : null, timeout, cancellation);

    /// <summary>For the proxy's health check.</summary>
    public static CallContext Probe(TimeSpan timeout, CancellationToken cancellation)
        => new([CallOutcomes.Probe], timeout, cancellation);

    private static bool IsCredential(KeyValuePair<string, string> pair) => pair.Key is TokenName or "authorization";

    private static List<KeyValuePair<string, string>>? MetadataOf(GrpcCall call)
    {
        List<KeyValuePair<string, string>>? found = null;
        var size = 0;
        foreach (var name in Names)
        {
            if (call.RequestHeaders.TryGetValue(name, out StringValues values) && values.Count > 0)
            {
                var value = values[0] ?? string.Empty;
                size += name.Length + Encoding.UTF8.GetByteCount(value);
                (found ??= []).Add(new(name, value));
            }
        }

        return size <= MetadataBytesMax
            ? found
            : throw new GrpcStatusException(StatusCode.ResourceExhausted, $"metadata of {size} bytes exceeds the proxy's limit ({MetadataBytesMax})");
    }
}
