using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>What the source's API reveals of its users and roles. It never includes password hashes.</summary>
/// <param name="Revision">The auth revision; null if the source may have a member of etcd 3.4.</param>
/// <param name="Digest">A digest of the users' roles and the roles' permissions; null if they were not read.</param>
internal sealed record SourceUsers(bool IsEnabled, ulong? Revision, ulong? Digest)
{
    private const int ConcurrentLookups = 64;

    private static readonly SourceUsers Unlisted = new(IsEnabled: false, Revision: null, Digest: null);

    /// <summary>Whether a user or role was deleted while they were read.</summary>
    public bool IsChanging { get; init; }

    /// <summary>Whether they cannot be read, because a name is not UTF-8.</summary>
    public bool IsUnreadable { get; init; }

    /// <param name="lists">Whether to read all users and roles even if the source reports its auth revision.</param>
    /// <param name="hasCertificate">Whether the connection may identify a user without a token.</param>
    public static async Task<SourceUsers> ReadAsync(SourceMember source, bool lists, bool hasCertificate)
    {
        if (await StatusAsync(source).ConfigureAwait(false) is not { } status)
        {
            var (listed, mayHaveRoot) = await TryListAsync(source).ConfigureAwait(false);
            return listed with { IsEnabled = mayHaveRoot && await IsEnabledAsync(source.Anonymous(), hasCertificate).ConfigureAwait(false) };
        }

        var users = lists ? (await TryListAsync(source).ConfigureAwait(false)).Users : Unlisted;
        return users with { IsEnabled = status.Enabled, Revision = status.AuthRevision };
    }

    /// <summary>Whether the source would reveal the same of this state.</summary>
    public bool Matches(AuthState state) => !IsChanging && IsEnabled == state.IsEnabled
        && (Revision is null || Revision == state.Revision)
        && (Digest is null || Digest == DigestOf(state.Users.Values, state.Roles.Values));

    // Some versions report a permission for the root role that they do not store.
    private static ulong DigestOf(IEnumerable<AuthUser> users, IEnumerable<AuthRole> roles) => AuthState.Of(
        isEnabled: false,
        revision: 0,
        users.Select(static user => user with { HasNoPassword = false }),
        roles.Select(static role => role.Name == AuthUser.Root ? role with { Permissions = [] } : role)).Digest;

    private static async Task<AuthStatusResponse?> StatusAsync(SourceMember source)
    {
        try
        {
            return await SourceVersion.HasAuthStatusAsync(source).ConfigureAwait(false)
                ? await source.CallAsync(AdminMethods.AuthStatus, new AuthStatusRequest()).ConfigureAwait(false)
                : null;
        }
        catch (GrpcCallException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            return null;
        }
    }

    private static async Task<(SourceUsers Users, bool MayHaveRoot)> TryListAsync(SourceMember source)
    {
        try
        {
            var (digest, hasRoot) = await ListAsync(source).ConfigureAwait(false);
            return (Unlisted with { Digest = digest }, hasRoot);
        }
        catch (GrpcCallException refusal) when (EtcdErrors.ErrorOf(refusal.Detail) is EtcdError.UserNotFound or EtcdError.RoleNotFound)
        {
            return (Unlisted with { IsChanging = true }, true);
        }
        catch (GrpcCallException failure) when (failure.InnerException is InvalidProtocolBufferException)
        {
            return (Unlisted with { IsUnreadable = true }, true);
        }
    }

    private static async Task<(ulong Digest, bool HasRoot)> ListAsync(SourceMember source)
    {
        var userNames = (await source.CallAsync(AdminMethods.UserList, new AuthUserListRequest()).ConfigureAwait(false)).Users;
        var users = await LookUpAsync(userNames, UserAsync).ConfigureAwait(false);
        var roleNames = (await source.CallAsync(AdminMethods.RoleList, new AuthRoleListRequest()).ConfigureAwait(false)).Roles;
        return (DigestOf(users, await LookUpAsync(roleNames, RoleAsync).ConfigureAwait(false)), userNames.Contains(AuthUser.Root));

        async Task<AuthUser> UserAsync(string name)
        {
            var user = await source.CallAsync(AdminMethods.UserGet, new AuthUserGetRequest { Name = name }).ConfigureAwait(false);
            return new AuthUser(name, Bytes.Empty, HasNoPassword: false, [.. user.Roles]);
        }

        async Task<AuthRole> RoleAsync(string name)
        {
            var role = await source.CallAsync(AdminMethods.RoleGet, new AuthRoleGetRequest { Role = name }).ConfigureAwait(false);
            return new AuthRole(name, [.. role.Perm.Select(static granted => new Permission((PermissionType)granted.PermType, granted.Key.Memory, granted.RangeEnd.Memory))]);
        }
    }

    private static async Task<List<T>> LookUpAsync<T>(IEnumerable<string> names, Func<string, Task<T>> lookUp)
    {
        List<T> found = [];
        foreach (var part in names.Chunk(ConcurrentLookups))
        {
            found.AddRange(await Task.WhenAll(part.Select(lookUp)).ConfigureAwait(false));
        }

        return found;
    }

    // A login without a name always shows it, but makes the source log a warning. So that is the last resort.
    private static async Task<bool> IsEnabledAsync(SourceMember anonymous, bool hasCertificate)
    {
        try
        {
            await anonymous.CallAsync(EtcdMethods.Range, SourceMember.Probe()).ConfigureAwait(false);
            if (hasCertificate)
            {
                await anonymous.CallAsync(AdminMethods.Authenticate, new AuthenticateRequest()).ConfigureAwait(false);
            }

            return false;
        }
        catch (GrpcCallException refusal) when (EtcdErrors.ErrorOf(refusal.Detail) is EtcdError.UserEmpty or EtcdError.PermissionDenied or EtcdError.AuthFailed or EtcdError.AuthNotEnabled)
        {
            return refusal.Detail != EtcdErrors.AuthNotEnabled.Message;
        }
    }
}
