namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>The server state that the plain HTTP endpoints report.</summary>
internal interface IServerInfo
{
    string ServerVersion { get; }

    /// <summary>Null until the cluster has agreed on one.</summary>
    string? ClusterVersion { get; }

    /// <summary>Reported by etcd 3.6 and later; null omits it.</summary>
    string? StorageVersion { get; }

    bool HasLeader { get; }

    /// <summary>Why there is no leader; null if that is unknown.</summary>
    string? NoLeaderReason => null;

    bool IsLearner { get; }

    /// <summary>The names of the active alarms: NOSPACE, CORRUPT.</summary>
    IReadOnlyCollection<string> Alarms { get; }

    /// <summary>Why the member takes no client requests yet; null if it does.</summary>
    string? NotServingReason { get; }

    /// <summary>Why it sends some requests elsewhere, even if reads work; null if it does not.</summary>
    string? RefusalReason => null;

    /// <summary>Why writes time out although reads may work; null if that is not known to happen.</summary>
    string? StallReason => null;

    /// <summary>Reads one key, whether or not the member serves. Null when that works, otherwise the error's text.</summary>
    ValueTask<string?> TryReadAsync(bool serializable, CancellationToken cancellationToken);
}
