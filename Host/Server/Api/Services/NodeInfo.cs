using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>Provides the node's state to the plain HTTP endpoints.</summary>
internal sealed class NodeInfo(EtcdNode node, string version) : IServerInfo
{
    private static readonly RangeRequest ProbeRequest = new() { Key = Bytes.FromUtf8("health"), Limit = 1, Serializable = true };

    /// <summary>Completes when the node's actors have stopped. Serializable reads would still succeed then.</summary>
    public Task Ended { get; init; } = new TaskCompletionSource().Task;

    /// <inheritdoc cref="Net.Tls.TlsServer.Problem"/>
    public Func<string?> ListenerProblem { get; init; } = static () => null;

    public string ServerVersion { get; } = version;

    public string? ClusterVersion => VersionTexts.ClusterOf(node);

    public string? StorageVersion => VersionTexts.StorageOf(node);

    public bool HasLeader => node.Status.HasLeader || node.ExpectsLeader;

    public string? NoLeaderReason => node.PairWait;

    public bool IsLearner => node.Members.Find(node.Settings.Raft.Id)?.IsLearner ?? false;

    public IReadOnlyCollection<string> Alarms
        =>
        [
            .. node.Alarms.Select(static alarm => alarm.Alarm == AlarmType.NoSpace ? "NOSPACE" : "CORRUPT"),
            .. node.LacksDiskSpace ? ["NOSPACE"] : Array.Empty<string>(),
        ];

    public string? NotServingReason => node.Serving.Verdict(RequestClass.Local).Problem;

    public string? RefusalReason =>
        node.Serving.Verdict() is { Refuses: true } verdict ? node.Explain(verdict.Problem) : null;

    // A full disk is reported as NOSPACE, which a probe may exclude.
    public string? StallReason => node.AreWritesStalled && !node.LacksDiskSpace ? StallMonitor.Problem : null;

    public async ValueTask<string?> TryReadAsync(bool serializable, CancellationToken cancellationToken)
    {
        if (Ended.IsCompleted)
        {
            return "the actor system has terminated";
        }

        // Liveness probes read serializably, and a restart would not help.
        if (!serializable && ListenerProblem() is { } problem)
        {
            return problem;
        }

        try
        {
            if (!serializable)
            {
                var grace = node.Settings.Raft.Grace;
                var verdict = await node.Serving.SettleAsync(RequestClass.Read, grace, cancellationToken);
                if (!verdict.Serves)
                {
                    return node.Explain(verdict.Problem);
                }

                await node.LinearizeAsync(isReserved: true);
            }

            await node.RangeAsync(ProbeRequest, Credentials.Internal);
            return null;
        }
        catch (EtcdException refusal)
            when (serializable && refusal.Error is EtcdError.StandbyLoading or EtcdError.TimeoutWaitAppliedIndex)
        {
            // Liveness probes read this way, and a restart would only delay the copy or the checkpoint.
            return null;
        }
        catch (EtcdException refusal)
        {
            return EtcdErrors.Of(refusal.Error).Message;
        }
    }
}
