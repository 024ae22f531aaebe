using Amazon.Runtime;
using Amazon.Runtime.Credentials;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>
/// Forgets a role's credentials when they expire. After a failed renewal the SDK would go on signing with them, hide
/// the issuer's error, and not ask again for over a minute.
/// </summary>
/// <param name="given">Null for those that the SDK finds.</param>
internal sealed class UnexpiredCredentials(AWSCredentials? given, IClientConfig config) : AWSCredentials
{
    public override ImmutableCredentials GetCredentials()
        => Unexpired(given ?? DefaultAWSCredentialsIdentityResolver.GetCredentials(config)).GetCredentials();

    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        var source = given
            ?? await DefaultAWSCredentialsIdentityResolver.GetCredentialsAsync(config).ConfigureAwait(false);
        return await Unexpired(source).GetCredentialsAsync().ConfigureAwait(false);
    }

    private static AWSCredentials Unexpired(AWSCredentials source)
    {
        if (source is RefreshingAWSCredentials role && role.Expiration?.ToUniversalTime() <= DateTime.UtcNow)
        {
            role.ClearCredentials();
        }

        return source;
    }
}
