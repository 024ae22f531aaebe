using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>
/// Calls to one member of the arbiter's cluster, on the caller's thread: <see cref="ClusterClient"/> needs
/// the thread pool to fail over. One connection stays open, and a call that finds it busy opens another.
/// </summary>
internal sealed class ArbiterEndpoint(ClientEndpoint endpoint, ArbiterSettings settings, TimeSpan timeout) : IDisposable
{
    private static readonly KeyValuePair<string, string> RequiresLeader = new("hasleader", "true");

    private GrpcChannel? _idle;
    private volatile string? _token;
    private volatile bool _needsLogin = settings.PasswordFile is not null;
    private volatile bool _isDisposed;

    public string Url => endpoint.Text;

    /// <exception cref="GrpcCallException">The call failed.</exception>
    public TResponse Call<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        var channel = Interlocked.Exchange(ref _idle, null) ?? Connect();
        try
        {
            var response = CallAsUser(channel, method, request);
            channel = Interlocked.Exchange(ref _idle, channel);
            return response;
        }
        catch (GrpcCallException failure) when (CallOutcomes.IsInterrupted(failure.Code, failure.Detail))
        {
            // etcd holds a request until it has applied the index in its token, which a wiped one may never do.
            _needsLogin |= _token is not null;
            throw;
        }
        finally
        {
            channel?.Close();
            if (_isDisposed)
            {
                Dispose();
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        Interlocked.Exchange(ref _idle, null)?.Close();
    }

    private TResponse CallAsUser<TRequest, TResponse>(
        GrpcChannel channel, GrpcMethod<TRequest, TResponse> method, TRequest request)
    {
        if (!_needsLogin)
        {
            try
            {
                return Send();
            }
            catch (GrpcCallException refusal) when (settings.PasswordFile is not null && NeedsToken(refusal))
            {
                _needsLogin = true;
            }
        }

        (_token, _needsLogin) = (LogIn(channel), false);
        return Send();

        TResponse Send() => channel.Unary(
            method, request, timeout, _token is { } token ? [RequiresLeader, new("token", token)] : [RequiresLeader]);
    }

    // Without a token, a store that has since enabled auth takes the name in the certificate for the user.
    private bool NeedsToken(GrpcCallException refusal) =>
        ClusterClient.IsAboutToken(refusal.Detail) || (_token is null && refusal.Code == StatusCode.PermissionDenied);

    private string? LogIn(GrpcChannel channel)
    {
        try
        {
            var login = new AuthenticateRequest { Name = settings.User, Password = settings.PasswordFile!.ReadText() };
            return channel.Unary(AdminMethods.Authenticate, login, timeout, [RequiresLeader]).Token;
        }
        catch (GrpcCallException refusal) when (refusal.Detail == ClusterClient.AuthIsOff)
        {
            return null;
        }
    }

    private GrpcChannel Connect()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var tls = endpoint.IsSecure == true
            ? settings.Tls ?? ClientTls.Load("", "", "", "", skipsVerification: false, isDefault: true)
            : null;
        return GrpcChannel.Connect(endpoint.Address, endpoint.Authority, new GrpcChannelOptions
        {
            IsBlocking = true,
            ConnectTimeout = timeout,
            Tls = tls?.OptionsFor(endpoint.Host),
        });
    }
}
