using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The key in the files of <c>--auth-token</c>, which are read again at most once a second.</summary>
internal sealed class JwtKeyFiles
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly SecretFile? _public;
    private readonly SecretFile? _private;
    private readonly TimeProvider _clock;
    private (byte[]? Public, byte[]? Private) _loaded;
    private volatile JwtKey _key;
    private long _readAt;

    /// <inheritdoc cref="JwtKey.Load"/>
    public JwtKeyFiles(string method, SecretFile? publicKey, SecretFile? privateKey, TimeProvider clock)
    {
        (_public, _private, _clock, _readAt) = (publicKey, privateKey, clock, clock.GetTimestamp());
        _loaded = (_public?.Read(), _private?.Read());
        _key = JwtKey.Load(method, _loaded.Public ?? [], _loaded.Private ?? []);
    }

    /// <summary>Gets the reason, once for each change of the files that gives no usable key.</summary>
    public Action<string>? OnRejected { get; set; }

    public JwtKey Current()
    {
        var readAt = Volatile.Read(ref _readAt);
        if (_clock.GetElapsedTime(readAt) >= Interval
            && Interlocked.CompareExchange(ref _readAt, _clock.GetTimestamp(), readAt) == readAt)
        {
            Reload((_public?.Read(), _private?.Read()));
        }

        return _key;
    }

    private void Reload((byte[]? Public, byte[]? Private) files)
    {
        try
        {
            if (files != _loaded)
            {
                _loaded = files;
                _key = JwtKey.Load(_key.Method, files.Public ?? [], files.Private ?? []);
            }
        }
        catch (ConfigException invalid)
        {
            OnRejected?.Invoke(invalid.Message);
        }
    }
}
