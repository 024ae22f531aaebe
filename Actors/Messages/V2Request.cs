namespace ActorEtcd.Messages;

/// <summary>A request to the v2 store, as it travels through the log (etcd: <c>etcdserverpb.Request</c>).</summary>
/// <param name="Method">POST, PUT, DELETE, or SYNC for the leader's clock.</param>
/// <param name="Path">Absolute and clean, of the store and not of the API.</param>
internal sealed record V2Request(string Method, string Path) : RaftCommand
{
    public const string Post = "POST";
    public const string Put = "PUT";
    public const string Delete = "DELETE";
    public const string QuorumGet = "QGET";
    public const string Sync = "SYNC";

    public string Value { get; init; } = string.Empty;

    public bool IsDirectory { get; init; }

    /// <summary>The expected previous value; empty for any.</summary>
    public string PrevValue { get; init; } = string.Empty;

    /// <summary>The expected modified index; 0 for any.</summary>
    public ulong PrevIndex { get; init; }

    /// <summary>Whether the node must exist or must not; null for either.</summary>
    public bool? PrevExist { get; init; }

    /// <summary>The expiry time in Unix nanoseconds; 0 for none.</summary>
    public long ExpiresAt { get; init; }

    public bool IsRecursive { get; init; }

    public bool IsSorted { get; init; }

    /// <summary>
    /// The request time in Unix nanoseconds. TTLs in the response count from it, so they are equal on every member. A SYNC deletes the
    /// nodes that have expired by then.
    /// </summary>
    public long Time { get; init; }

    /// <summary>Whether only the TTL changes; null if unspecified.</summary>
    public bool? Refresh { get; init; }
}
