using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Backup;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.SharedInterfaces;
using Amazon.S3;
using Amazon.SecurityToken;

namespace ActorEtcd.Host.Backup.Targets;

/// <summary>Creates the SDK's clients for a URL on first use, because the search for a region can block or fail. Thread-safe.</summary>
/// <param name="environment">Reads the AWS variables. The SDK searches for whatever they and the URL leave open.</param>
internal sealed class S3Clients(BackupUrl url, Func<string, string?> environment) : IDisposable
{
    private const string DefaultRegion = "us-east-1";

    private readonly Lock _gate = new();
    private readonly ProxyRule _proxy = ProxyRule.OfProcess();
    private AmazonS3Client? _s3;
    private AmazonSecurityTokenServiceClient? _sts;

    public AmazonS3Client S3
    {
        get
        {
            lock (_gate)
            {
                return _s3 ??= CreateS3();
            }
        }
    }

    /// <summary>Whether the SDK may send a request again whose outcome is unknown.</summary>
    public bool Repeats { get; init; } = true;

    public bool UsesWebIdentity => _sts is not null;

    public string ProxyNote => _proxy.LatestNote;

    private string? Region => url.Region ?? Variable("AWS_REGION", "AWS_DEFAULT_REGION");

    public void Dispose()
    {
        lock (_gate)
        {
            _s3?.Dispose();
            _sts?.Dispose();
        }
    }

    private T Aimed<T>(T config, string? endpoint, string? region)
        where T : ClientConfig
    {
        // RetryingTarget does the retrying. The SDK needs one retry of its own to correct a skewed clock.
        config.MaxErrorRetry = 1;
        config.HttpClientFactory = new DialingHttpClients(Variable("AWS_CA_BUNDLE"), _proxy);
        if (endpoint is not null)
        {
            config.ServiceURL = endpoint;
            config.AuthenticationRegion = region ?? DefaultRegion;
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        return config;
    }

    private string? Variable(params string[] names) => names.Select(environment).FirstOrDefault(static value => !string.IsNullOrEmpty(value));

    private AmazonS3Client CreateS3()
    {
        var endpoint = url.Endpoint ?? Variable("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
        var config = new AmazonS3Config
        {
            ForcePathStyle = url.IsPathStyle ?? endpoint is not null,

            // Objects have their own checksum, and many compatible services reject the SDK's.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        Aimed(config, endpoint, Region);
        if (!Repeats)
        {
            config.MaxErrorRetry = 0;
            config.MaxStaleConnectionRetries = 0;
        }

        return new AmazonS3Client(new UnexpiredCredentials(Credentials(), config), config);
    }

    // In the SDK's order. It finds the rest itself: profiles, and the roles of containers and instances.
    private AWSCredentials? Credentials()
    {
        if ((Variable("AWS_ACCESS_KEY_ID"), Variable("AWS_SECRET_ACCESS_KEY")) is ({ } id, { } secret))
        {
            return Variable("AWS_SESSION_TOKEN") is { } token ? new SessionAWSCredentials(id, secret, token) : new BasicAWSCredentials(id, secret);
        }

        if (Variable("AWS_WEB_IDENTITY_TOKEN_FILE") is not { } file || Variable("AWS_ROLE_ARN") is not { } role)
        {
            return null;
        }

        _sts ??= new AmazonSecurityTokenServiceClient(
            new AnonymousAWSCredentials(),
            Aimed(new AmazonSecurityTokenServiceConfig(), Variable("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"), Region ?? DefaultRegion));
        return new WebIdentity(_sts, Path.GetFullPath(file), role, Variable("AWS_ROLE_SESSION_NAME") ?? "actor-etcd");
    }

    /// <summary>The base class renews the credentials before they expire, but would create its client by reflection, which NativeAOT lacks.</summary>
    private sealed class WebIdentity(ICoreAmazonSTS sts, string file, string role, string session) : AssumeRoleWithWebIdentityCredentials(file, role, session)
    {
        protected override ICoreAmazonSTS CreateClient() => sts;
    }
}
