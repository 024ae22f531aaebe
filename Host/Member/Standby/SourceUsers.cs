using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>What the source's API reveals of its users and roles. It never includes password hashes.</summary>
/// <param name="Revision">The auth revision; null for etcd 3.4, which does not report it.</param>
/// <param name="Digest">A digest of the users' roles and the roles' permissions; null if they were not read.</param>
internal sealed record SourceUsers(bool IsEnabled, ulong? Revision, ulong? Digest)
{
    private const int ConcurrentLookups = 64;

    /// <param name="lists">Whether to read all users and roles even if the source reports its auth revision.</param>
    /// <param name="hasCertificate">Whether the connection may identify a user without a token.</param>
    public static async Task<SourceUsers> ReadAsync(SourceMember source, bool lists, bool hasCertificate)
    {
        AuthStatusResponse status;
        try
        {
            status = await source.CallAsync(AdminMethods.AuthStatus, new AuthStatusRequest()).ConfigureAwait(false);
        }
        catch (GrpcCallException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            var (digest, hasRoot) = await ListAsync(source).ConfigureAwait(false);
            return new(hasRoot && await IsEnabledAsync(source.Anonymous(), hasCertificate).ConfigureAwait(false), Revision: null, digest);
        }

        return new(status.Enabled, status.AuthRevision, lists ? (await ListAsync(source).ConfigureAwait(false)).Digest : null);
    }

    /// <summary>Whether the source would reveal the same of this state.</summary>
    public bool Matches(AuthState state) => IsEnabled == state.IsEnabled
        && (Revision is null || Revision == state.Revision)
        && (Digest is null || Digest == DigestOf(state.Users.Values, state.Roles.Values));

    // Some versions report a permission for the root role that they do not store.
    private static ulong DigestOf(IEnumerable<AuthUser> users, IEnumerable<AuthRole> roles) => AuthState.Of(
        isEnabled: false,
        revision: 0,
        users.Select(static user => user with { HasNoPassword = false }),
        roles.Select(static role => role.Name == AuthUser.Root ? role with { Permissions = [] } : role)).Digest;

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
