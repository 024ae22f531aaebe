namespace ActorEtcd.Raft.Serving;

/// <summary>What a request needs of its member. Each class also needs what those before it do.</summary>
internal enum RequestClass
{
    /// <summary>The member's own data, as serializable reads and snapshots do.</summary>
    Local,

    /// <summary>A leader with a quorum, as linearizable reads, renewals and watches do.</summary>
    Read,

    /// <summary>An entry in the log, as deletes and compactions do.</summary>
    Write,

    /// <summary>Space for more data. A member that serves this class is ready.</summary>
    Growth,
}
