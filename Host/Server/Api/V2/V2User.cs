namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>A v2 user, in both its stored and its request form (etcd: <c>v2auth.User</c>).</summary>
/// <param name="User">The user name.</param>
/// <param name="Password">The hash for a stored user; the plaintext in a request.</param>
/// <param name="Roles">The user's roles. Null and empty serialize differently, as in Go.</param>
/// <param name="Grant">Roles to add.</param>
/// <param name="Revoke">Roles to remove.</param>
internal sealed record V2User(string? User, string? Password, IReadOnlyList<string>? Roles, IReadOnlyList<string>? Grant, IReadOnlyList<string>? Revoke)
{
    public const string Root = "root";

    public string Name => User ?? string.Empty;

    /// <summary>Adds the root role to the root user, who always has it.</summary>
    public V2User WithRootRole() => Name != Root || Roles?.Contains(V2Role.Root) == true
        ? this
        : this with { Roles = [.. Roles ?? [], V2Role.Root] };

    public string ToJson()
    {
        string password = string.IsNullOrEmpty(Password) ? string.Empty : $",\"password\":{V2Json.Text(Password)}";
        return $"{{\"user\":{V2Json.Text(Name)}{password},\"roles\":{V2Json.List(Roles)}{Optional("grant", Grant)}{Optional("revoke", Revoke)}}}";
    }

    private static string Optional(string name, IReadOnlyList<string>? roles)
        => roles is { Count: > 0 } ? $",\"{name}\":{V2Json.List(roles)}" : string.Empty;
}
