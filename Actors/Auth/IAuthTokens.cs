namespace ActorEtcd.Auth;

/// <summary>
/// A member's token provider (etcd: <c>auth.TokenProvider</c>). The apply actor updates it in log order and any thread may query it, so
/// implementations must be thread-safe and must not block.
/// </summary>
internal interface IAuthTokens
{
    /// <summary>The random part of a new simple token; empty if tokens are signed.</summary>
    string NewPrefix();

    /// <summary>Creates a signed token for the user; empty if simple tokens are used.</summary>
    /// <exception cref="EtcdException">This member has no key to sign with.</exception>
    string Sign(string user, ulong authRevision);

    /// <summary>The user of a token; null if the token is invalid or expired.</summary>
    AuthInfo? Find(string token, ulong authRevision);

    /// <summary>The log index that created the token, or 0. A lagging member may not have applied it yet.</summary>
    long IndexOf(string token);

    /// <summary>Assigns the token to the user.</summary>
    void Assign(string token, string user);

    /// <summary>Invalidates the user's tokens.</summary>
    void Invalidate(string user);

    /// <summary>Invalidates all tokens.</summary>
    void Clear();

    /// <summary>Ignores tokens from entries up to the index. They are replayed from before the restart and may have expired.</summary>
    void PassOver(long index);
}
