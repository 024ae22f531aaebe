using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>What the source's API reveals of its users and roles. It never includes password hashes.</summary>
/// <param name="Revision">The auth revision; null for etcd 3.4, which does not report it.</param>
/// <param name="Digest">For etcd 3.4, a digest of the users' roles and the roles' permissions.</param>
internal sealed record SourceUsers(bool IsEnabled, ulong? Revision, ulong Digest)
{
    /// <param name="hasCertificate">Whether the connection may identify a user without a token.</param>
    public static async Task<SourceUsers> ReadAsync(SourceMember source, bool hasCertificate)
    {
        try
        {
            var status = await source.CallAsync(AdminMethods.AuthStatus, new AuthStatusRequest()).ConfigureAwait(false);
            return new(status.Enabled, status.AuthRevision, Digest: 0);
        }
        catch (GrpcCallException failure) when (failure.Code == StatusCode.Unimplemented)
        {
            return await ListAsync(source, hasCertificate).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the source would reveal the same of this state.</summary>
    public bool Matches(AuthState state)
        => IsEnabled == state.IsEnabled && (Revision is null ? Digest == DigestOf(state.Users.Values, state.Roles.Values) : Revision == state.Revision);

    // Some versions report a permission for the root role that they do not store.
    private static ulong DigestOf(IEnumerable<AuthUser> users, IEnumerable<AuthRole> roles) => AuthState.Of(
        isEnabled: false,
        revision: 0,
        users.Select(static user => user with { HasNoPassword = false }),
        roles.Select(static role => role.Name == AuthUser.Root ? role with { Permissions = [] } : role)).Digest;

    private static async Task<SourceUsers> ListAsync(SourceMember source, bool hasCertificate)
    {
        var users = new List<AuthUser>();
        foreach (var name in (await source.CallAsync(AdminMethods.UserList, new AuthUserListRequest()).ConfigureAwait(false)).Users)
        {
            var user = await source.CallAsync(AdminMethods.UserGet, new AuthUserGetRequest { Name = name }).ConfigureAwait(false);
            users.Add(new AuthUser(name, Bytes.Empty, HasNoPassword: false, [.. user.Roles]));
        }

        var roles = new List<AuthRole>();
        foreach (var name in (await source.CallAsync(AdminMethods.RoleList, new AuthRoleListRequest()).ConfigureAwait(false)).Roles)
        {
            var role = await source.CallAsync(AdminMethods.RoleGet, new AuthRoleGetRequest { Role = name }).ConfigureAwait(false);
            roles.Add(new AuthRole(name, [.. role.Perm.Select(static granted => new Permission((PermissionType)granted.PermType, granted.Key.Memory, granted.RangeEnd.Memory))]));
        }

        var isEnabled = users.Exists(static user => user.Name == AuthUser.Root) && await IsEnabledAsync(source.Anonymous(), hasCertificate).ConfigureAwait(false);
        return new(isEnabled, Revision: null, DigestOf(users, roles));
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
