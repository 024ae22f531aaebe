using System.Net;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Server.Observability.Instruments;

/// <summary>
/// Gives the outcome of every client call to the <see cref="CallHistory"/>. Any error is a failure, unless it is just
/// what the caller has asked for.
/// </summary>
internal sealed class CallWitness(CallHistory history, Func<GrpcCall, string> userOf) : ICallWitness
{
    private const int PathCharsMax = 64;

    /// <summary>A client's own timer cancels its call slightly before the deadline passes here.</summary>
    private static readonly TimeSpan DeadlineSlack = TimeSpan.FromMilliseconds(20);

    public void Ended(GrpcCall call, GrpcStatus status, TimeSpan took)
    {
        if (status.Code != StatusCode.OK)
        {
            if (!IsWithdrawn(call, status, took) && !IsAnswer(status))
            {
                // Whether the client's timer or the member's fires first is chance.
                Failed(call, CallOutcomes.IsOfContext(status.Code) ? GrpcStatus.DeadlineExceeded : status);
            }
            else if (call.Method.MayLast && CallOutcomes.IsOfContext(status.Code))
            {
                Left(call, took);
            }

            return;
        }

        // A client whose token is rejected logs in again, which does not show that the new one works.
        if (history.HasStreaks && call.Method.Name != nameof(Rpcs.Authenticate))
        {
            history.Succeeded(call.Connection);
        }

        // Other calls than those of keys and leases may do real work, such as hashing a password.
        if (took > (call.Method.IsTimed ? CallHistory.Slow : CallHistory.VerySlow)
            && !call.Method.MayLast && !IsProbe(call))
        {
            history.WasSlow(call.Method.Name, took, call.Method.CountSuccesses);
        }
    }

    public void Failed(GrpcCall call, GrpcStatus status)
    {
        if (!IsProbe(call))
        {
            history.Failed(
                call.Connection,
                CallCredentials.IdentityOf(call).Token,
                call.Method.Name,
                CallHistory.PublicTextOf(status),
                () => (status.Message, userOf(call)));
        }
    }

    public void Hindered(CallerConnection connection, string error) => Refused(connection, "gRPC", error, error);

    public void SentLarge(GrpcCall call, long bytes)
    {
        if (!call.IsJson && !IsTolerant(call))
        {
            Observed(Symptom.LargeResponses, call, "a response of over 4 MiB", $"{bytes} bytes");
        }
    }

    public void LostLease(CallerConnection connection, bool isAlive, string lease) => history.Observed(
        isAlive ? Symptom.LostLeases : Symptom.AbandonedLeases,
        isAlive ? "a lease expired while its stream of renewals was open" : "a lease expired after its renewals ended",
        connection,
        () => (lease, ""));

    public void Refused(GrpcCall call)
        => Refused(call.Connection, "gRPC", CallHistory.PublicTextOf(call.Outcome), call.Outcome.Message);

    public string PublicTextOf(GrpcStatus status) => CallHistory.PublicTextOf(status);

    public void Refused(IPAddress? caller, string path, string error, string? reason)
    {
        // Browsers and scanners try other paths.
        if (path is ['/', 'v', '2' or '3', ..])
        {
            // The rest of a path can be a key. The caller chooses all of it, so it stays out of the metrics.
            var start = string.Join('/', path[..Math.Min(path.Length, PathCharsMax)].Split('/').Take(3));
            Refused(new CallerConnection(caller, Port: 0), $"HTTP {path[..3]}", error, $"{reason ?? error} ({start})");
        }
    }

    private void Refused(CallerConnection connection, string method, string error, string whole)
        => history.Failed(connection, token: null, method, error, () => (whole, ""));

    private void Left(GrpcCall call, TimeSpan took)
    {
        if (call.SilenceBeforeLoss is { } silence && !(call.Method.IsOpenEnded && IsTolerant(call))
            && history.IsCutAsBefore(call.RemoteAddress, silence))
        {
            Observed(Symptom.IdleTimeout, call, "cut after the same silence again", $"{silence.TotalSeconds:0.0} s");
        }
        else if (call.Method.Name is nameof(Rpcs.Lock) or nameof(Rpcs.Campaign) && took > CallHistory.VerySlow)
        {
            Observed(Symptom.LockWaits, call, "the client gave up waiting", $"after {took.TotalSeconds:0.0} s");
        }
    }

    private void Observed(Symptom symptom, GrpcCall call, string what, string more)
        => history.Observed(symptom, $"{call.Method.Name}: {what}", call.Connection, () => (more, userOf(call)));

    /// <summary>etcd's Go client and ours accept messages of any size, and resume their streams unnoticed.</summary>
    private static bool IsTolerant(GrpcCall call) => call.RequestHeaders.ContainsKey("client-api-version")
        || call.RequestHeaders.UserAgent == CallOutcomes.OwnAgent;

    /// <summary>A client may leave a stream or a wait for a lock at any time, and any call that is not late.</summary>
    private static bool IsWithdrawn(GrpcCall call, GrpcStatus status, TimeSpan took)
        => CallOutcomes.IsOfContext(status.Code)
            && (call.Method.MayLast || (took <= CallHistory.Slow && !(call.Remaining <= DeadlineSlack)));

    /// <summary>Clients ask whether they must log in, and whether an election has a leader.</summary>
    private static bool IsAnswer(GrpcStatus status)
        => status.Message == EtcdErrors.AuthNotEnabled.Message || status.Message == ElectionService.NoLeader;

    /// <summary><c>etcdctl endpoint health</c> reads this key, and is content with a refusal.</summary>
    private static bool IsProbe(GrpcCall call) => call.RequestHeaders.ContainsKey(CallOutcomes.Probe.Key)
        || (call.BeginsWithHealthKey && call.Method.Name == nameof(Rpcs.Range));
}
