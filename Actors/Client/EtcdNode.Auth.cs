using ActorEtcd.Auth;
using ActorEtcd.Messages;

namespace ActorEtcd.Client;

/// <summary>
/// Authentication, and the permission checks that run before a request is proposed (etcd: <c>etcdserver/v3_server.go</c>). With auth
/// disabled they cost one field read.
/// </summary>
public sealed partial class EtcdNode
{
    /// <summary>Users and roles as applied by this member.</summary>
    internal AuthState Auth => _running.Replicated.Auth;

    /// <summary>
    /// Runs a user or role request through the log and returns its result. Throws <see cref="EtcdException"/> if it is refused.
    /// </summary>
    public ValueTask<OpResult> AuthAsync(AuthRequest request, Credentials credentials) => SubmitAsync(request, credentials);

    /// <summary>Runs an <see cref="AuthRequest"/> or a <see cref="DeclareUsersRequest"/> of this member.</summary>
    internal ValueTask<OpResult> ApplyAuthFileAsync(RaftCommand command) => SubmitAsync(command, Credentials.Internal);

    /// <summary>Identifies the requester; null if it is anonymous or auth is disabled.</summary>
    /// <exception cref="EtcdException">The token is invalid.</exception>
    public ValueTask<AuthInfo?> IdentifyAsync(Credentials credentials)
    {
        var auth = Auth;
        if (!auth.IsEnabled)
        {
            return default;
        }

        if (credentials.IsInternal)
        {
            return new(AuthInfo.Internal);
        }

        if (credentials.Grant is { } grant)
        {
            return new(grant.Require());
        }

        if (credentials.Token is not { } token)
        {
            return new(credentials.CommonName is { } name ? new AuthInfo(name, auth.Revision) : null);
        }

        var known = Settings.AuthTokens.Find(token, auth.Revision);
        return known is not null && known.Revision <= auth.Revision && !auth.IsSuperseded(known) ? new(known) : IdentifyLaterAsync(token);
    }

    /// <exception cref="EtcdException">The requester is anonymous.</exception>
    public async ValueTask RequireUserAsync(Credentials credentials)
    {
        if (Auth.IsEnabled && !credentials.IsInternal && await IdentifyAsync(credentials).ConfigureAwait(false) is null)
        {
            throw new EtcdException(EtcdError.UserEmpty);
        }
    }

    /// <exception cref="EtcdException">The requester does not have the root role.</exception>
    public async ValueTask RequireAdminAsync(Credentials credentials)
    {
        if (Auth.IsEnabled && !credentials.IsInternal)
        {
            var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
            Refuse(Auth.CheckAdmin(requester));
        }
    }

    /// <summary>Why the requester may not read the range, as far as this member knows.</summary>
    public async ValueTask<EtcdError> CheckReadAsync(Bytes key, Bytes rangeEnd, Credentials credentials)
    {
        if (!Auth.IsEnabled || credentials.IsInternal)
        {
            return EtcdError.None;
        }

        try
        {
            var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
            return Auth.CheckRead(requester, key, rangeEnd);
        }
        catch (EtcdException refusal)
        {
            return refusal.Error;
        }
    }

    /// <summary>The permission to keep reading a range.</summary>
    /// <exception cref="EtcdException">The requester may not read it.</exception>
    internal ValueTask<AccessGrant> GrantReadAsync(Bytes key, Bytes rangeEnd, Credentials credentials)
        => GrantAsync(credentials, (auth, requester) => auth.CheckRead(requester, key, rangeEnd));

    /// <summary>The permission to keep reading a range and writing a key.</summary>
    /// <exception cref="EtcdException">The requester may not do both.</exception>
    internal ValueTask<AccessGrant> GrantReadAndWriteAsync(Bytes key, Bytes rangeEnd, Bytes written, Credentials credentials) => GrantAsync(
        credentials,
        (auth, requester) => auth.CheckRead(requester, key, rangeEnd) is not EtcdError.None and var refusal ? refusal : auth.CheckWrite(requester, written, default));

    /// <summary>The permission to keep acting as root.</summary>
    /// <exception cref="EtcdException">The requester does not have the root role.</exception>
    internal ValueTask<AccessGrant> GrantAdminAsync(Credentials credentials)
        => GrantAsync(credentials, static (auth, requester) => auth.CheckAdmin(requester));

    private async ValueTask<AccessGrant> GrantAsync(Credentials credentials, AccessGrant.Rule rule)
    {
        while (true)
        {
            // A grant sees every change after its version, so that must be the version under which the requester was identified.
            var version = _running.Replicated.AuthVersion;
            var requester = await IdentifyAsync(credentials).ConfigureAwait(false);
            if (version == _running.Replicated.AuthVersion)
            {
                var commonName = credentials.IsInternal ? AuthUser.Root : credentials.Token is null ? credentials.CommonName : null;
                return AccessGrant.Of(version, requester, commonName, rule);
            }
        }
    }

    /// <summary>Whether this member must catch up before it can check the token.</summary>
    internal bool IsBehind(string token) => Settings.AuthTokens.IndexOf(token) > AppliedIndex
        || Settings.AuthTokens.Find(token, Auth.Revision)?.Revision > Auth.Revision;

    private async ValueTask<AuthInfo?> IdentifyLaterAsync(string token)
    {
        var tokens = Settings.AuthTokens;
        if (IsBehind(token))
        {
            // Another member may have just issued the token, so catch up with the commit index first.
            await LinearizeForAsync(new Credentials(token)).ConfigureAwait(false);
        }

        var auth = Auth;
        var known = tokens.Find(token, auth.Revision) ?? throw new EtcdException(EtcdError.InvalidAuthToken);
        return auth.IsSuperseded(known) ? throw new EtcdException(EtcdError.AuthOldRevision) : known;
    }

    internal static void Refuse(EtcdError error)
    {
        if (error != EtcdError.None)
        {
            throw new EtcdException(error);
        }
    }
}
