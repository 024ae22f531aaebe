using ActorEtcd.Auth;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Tokens that a spec gives; "new-token" is of an entry that is not applied yet.</summary>
internal sealed class KnownTokens : IAuthTokens
{
    public Dictionary<string, string> Users { get; } = new() { ["user-token"] = "u" };

    public ulong? Revision { get; set; }

    public string NewPrefix() => string.Empty;

    public string Sign(string user, ulong authRevision) => string.Empty;

    public AuthInfo? Find(string token, ulong authRevision)
        => Users.TryGetValue(token, out var user) ? new AuthInfo(user, Revision ?? authRevision) : null;

    public long IndexOf(string token) => token == "new-token" ? 1_000 : 0;

    public void Assign(string token, string user) => Users[token] = user;

    public void Invalidate(string user) => Users.Clear();

    public void Clear() => Users.Clear();

    public void PassOver(long index)
    {
        // None come from entries.
    }
}
