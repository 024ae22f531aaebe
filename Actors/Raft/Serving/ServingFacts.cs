namespace ActorEtcd.Raft.Serving;

/// <summary>
/// Decides whether a member's data may be shown to clients. It uses no clock, and needs no quorum if the data is intact.
/// <para>
/// A member publishes its name through the log at each start. A state that contains that entry contains everything committed before
/// the start, including the users. The name therefore also records, in the log itself, that the first catch-up is complete: a member
/// that crashes earlier does not find it at its next start. An emptied member can receive the name of its earlier launches sooner, but its
/// peers then put it into log recovery, which is durable.
/// </para>
/// </summary>
/// <param name="IsReplayed">See <see cref="HasReplayed"/>. It stays true for the rest of the launch.</param>
/// <param name="WasPublished">The log that this launch started with contains the member's name.</param>
/// <param name="IsPublished">This launch has published the name and applied that entry.</param>
/// <param name="HasLostData">See <see cref="IsDataLost"/>. It can become true at any time.</param>
internal readonly record struct ServingFacts(bool IsReplayed, bool WasPublished, bool IsPublished, bool HasLostData)
{
    public ServingState State => HasLostData ? ServingState.Recovering
        : !IsReplayed ? ServingState.Replaying
        : WasPublished || IsPublished ? ServingState.Serving
        : ServingState.CatchingUp;

    /// <summary>
    /// Whether the entries that the member started with are applied, as far as they are committed. The stored commit index lags, and a
    /// sole voter may have acknowledged every entry, so it needs all of them. It commits them with its first entry as leader.
    /// </summary>
    public static bool HasReplayed(RaftState s)
        => s.Log.AppliedIndex >= Math.Min(s.InitialLastIndex, s.Configuration.IsSoleVoter(s.Id) ? s.Log.LastIndex : s.Log.CommitIndex);

    /// <summary>Whether the member is in log recovery, or is about to stop because its history conflicts with a peer's.</summary>
    public static bool IsDataLost(RaftState s) => s.Recovery is not null || s.Incarnations is { ConflictWith.IsNone: false };
}
