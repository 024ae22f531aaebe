using ActorEtcd.Host.Api.Configuration;
using ActorEtcd.Host.Config;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// The keys below a prefix as a source of configuration. With <see cref="Endpoints"/> or a <see cref="Store"/>, they are loaded before
/// the host is built. Otherwise they come from the store of <c>WithEtcd</c>, and are loaded while the host starts.
/// That start fails if they change a setting that the application has read before it built the host.
/// </summary>
/// <param name="prefix">The prefix, to which a missing final slash is added; empty for all keys.</param>
public sealed class EtcdConfigurationSource(string prefix) : IConfigurationSource
{
    /// <summary>The prefix of the keys. It is empty or ends with a slash.</summary>
    public string Prefix { get; } = prefix is null ? throw new ArgumentNullException(nameof(prefix)) : prefix is "" or [.., '/'] ? prefix : prefix + '/';

    /// <summary>
    /// Whether the prefix, as it was given, is one key that holds a document like <c>appsettings.json</c>. An invalid
    /// document leaves the last valid one in effect.
    /// </summary>
    public bool IsJsonDocument { get; set; }

    /// <summary>The client URLs of a cluster, comma-separated. The source opens a connection of its own.</summary>
    public string? Endpoints { get; set; }

    /// <summary>TLS, credentials and timeouts for <see cref="Endpoints"/>.</summary>
    public EtcdRemoteOptions Remote { get; } = new();

    /// <summary>A store that is already running, or a fake. The source does not stop it.</summary>
    public IEtcd? Store { get; set; }

    /// <summary>Whether the application starts without the values if they cannot be loaded. They then arrive with a reload.</summary>
    public bool Optional { get; set; }

    /// <summary>How long the start waits for the values. 30 seconds by default.</summary>
    public TimeSpan LoadTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Receives warnings about failures and ignored keys. By default they go to standard error, until the application's
    /// store or <c>AddEtcdConfiguration</c> supplies its loggers.
    /// </summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    internal string DocumentKey { get; } = prefix;

    /// <summary>Not in the provider, which the configuration replaces at some changes of its sources.</summary>
    internal DirectReads BuilderReads { get; } = new();

    /// <summary>Creates the provider. Called by the configuration builder.</summary>
    /// <exception cref="ConfigException">An option is invalid; the message names it.</exception>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        Validate();
        return new EtcdConfigurationProvider(this, TimeProvider.System);
    }

    internal void Validate()
    {
        var problem = LoadTimeout.TotalMilliseconds is < 0 or > int.MaxValue ? $"{nameof(LoadTimeout)} must be between zero and 24 days"
            : Endpoints is not null && string.IsNullOrWhiteSpace(Endpoints) ? $"{nameof(Endpoints)} is empty; leave it null to use the application's store"
            : Endpoints is not null && Store is not null ? $"{nameof(Store)} and {nameof(Endpoints)} are both set; set only one"
            : IsJsonDocument && DocumentKey is "" ? $"{nameof(IsJsonDocument)} needs a key, but the prefix is empty"
            : null;
        if (problem is not null)
        {
            throw new ConfigException($"{nameof(EtcdConfigurationSource)}.{problem}");
        }
    }
}
