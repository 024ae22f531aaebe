namespace ActorEtcd.Auth;

/// <summary>The digest and the <see cref="MemoryCost"/> of users and roles, independent of their order.</summary>
internal readonly record struct AuthSum(ulong Digest, long Bytes)
{
    public static AuthSum operator +(AuthSum a, AuthSum b) => new(a.Digest + b.Digest, a.Bytes + b.Bytes);

    public static AuthSum operator -(AuthSum a, AuthSum b) => new(a.Digest - b.Digest, a.Bytes - b.Bytes);

    public static AuthSum Of(AuthUser? user) => user is null
        ? default
        : new(AuthDigest.Of(user), CostOf(user.Name) + user.PasswordHash.Length + user.Roles.Sum(CostOf));

    public static AuthSum Of(AuthRole? role) => role is null
        ? default
        : new(AuthDigest.Of(role), CostOf(role.Name) + role.Permissions.Sum(CostOf));

    private static long CostOf(string name) => CostOf(sizeof(char) * name.Length);

    private static long CostOf(Permission range) => CostOf(range.Key.Length + range.RangeEnd.Length);

    // Half as much again, because users and roles stay in memory while those of a checkpoint are loaded.
    private static long CostOf(int textBytes) => (MemoryCost.AuthItem + textBytes) * 3L / 2;
}
