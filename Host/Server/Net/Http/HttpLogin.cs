using System.Net.Http.Headers;
using System.Text;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Requests;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Identifies the v3 user of a plain HTTP request: by Basic credentials or a token in the <c>Authorization</c> header, and only without
/// that header by its certificate.
/// </summary>
internal sealed class HttpLogin(EtcdNode node, Bcrypt bcrypt)
{
    private const string Bearer = "Bearer ";

    /// <summary>For the dashboard's page: with an <c>Authorization</c> header, v2 auth would not treat its viewers as guests.</summary>
    private const string TokenHeader = "Etcd-Token";

    /// <summary>The user name and password of Basic authentication; null if the request has none.</summary>
    public static (string User, string Password)? PasswordOf(HttpCall call)
    {
        if (!AuthenticationHeaderValue.TryParse(call.RequestHeaders.Authorization.ToString(), out AuthenticationHeaderValue? value)
            || !string.Equals(value.Scheme, "Basic", StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        byte[] bytes = new byte[(value.Parameter?.Length ?? 0) + 1];
        if (!Convert.TryFromBase64String(value.Parameter ?? string.Empty, bytes, out int length))
        {
            return null;
        }

        string text = Encoding.UTF8.GetString(bytes, 0, length);
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? null : (text[..colon], text[(colon + 1)..]);
    }

    /// <summary>Whether auth is disabled or the caller has the root role. Sets <see cref="HttpCall.Credentials"/>.</summary>
    /// <exception cref="EtcdException">The member cannot tell yet.</exception>
    public async ValueTask<bool> IsRootAsync(HttpCall call)
    {
        node.RefuseWithoutSourceUsers();
        if (!node.Auth.IsEnabled)
        {
            return true;
        }

        try
        {
            call.Credentials = await CredentialsOfAsync(call);
            call.Audit?.User = (await node.IdentifyAsync(call.Credentials))?.User ?? call.Audit.User;
            await node.RequireAdminAsync(call.Credentials);
            return true;
        }
        catch (EtcdException refusal) when (Refusals.Includes(refusal.Error) || refusal.Error == EtcdError.UserNotFound)
        {
            return false;
        }
    }

    private async ValueTask<Credentials> CredentialsOfAsync(HttpCall call)
    {
        if (PasswordOf(call) is var (name, password))
        {
            bool isValid = node.Auth.FindUser(name) is { HasNoPassword: false } user
                && await IsPasswordAsync(bcrypt, user.PasswordHash, password, call, node.TenantOf(user.Name));
            call.Audit?.LoggedIn(name, isValid);

            // A verified name is all that a certificate conveys too.
            return isValid ? new Credentials(Token: null, name) : default;
        }

        if (!call.RequestHeaders.TryGetValue(TokenHeader, out var values) && !call.RequestHeaders.TryGetValue("Authorization", out values))
        {
            return new Credentials(Token: null, call.VerifiedClientName);
        }

        string token = values.ToString();
        return new Credentials(token.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? token[Bearer.Length..] : token);
    }

    // A request can be checked several times, and a watch at every change of the users.
    public static async ValueTask<bool> IsPasswordAsync(
        Bcrypt bcrypt, Bytes hash, string password, HttpCall call, Tenant? user = null)
    {
        if ((call.VerifiedHash is { } known && known == hash) || await bcrypt.IsOfAsync(hash, password, call, user))
        {
            call.VerifiedHash = hash;
            return true;
        }

        return false;
    }
}
