using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Config;
using ActorEtcd.Problems;
using Microsoft.Extensions.Logging;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>
/// A client of a cluster of ActorEtcd or etcd, with one connection that moves between the endpoints. Create one for the
/// whole process. It connects in the background, so the cluster need not be running yet.
/// </summary>
public sealed class RemoteEtcd : Etcd, IPlainStore
{
    /// <param name="endpoints">The client URLs, comma-separated.</param>
    /// <param name="options">TLS, credentials and timeouts.</param>
    /// <param name="log">Is told when the cluster goes out of reach, and when it returns.</param>
    /// <exception cref="ConfigException">An endpoint or an option is invalid; the message names it.</exception>
    public RemoteEtcd(string endpoints, EtcdRemoteOptions? options = null, ILogger? log = null)
        : this(RemoteSettings.Of(endpoints ?? string.Empty, options ?? new(), NameOf), "etcd", log)
    {
    }

    internal RemoteEtcd(RemoteSettings settings, string name, ILogger? log)
        : base(name, faults: null)
        => Backend = new RemoteBackend(
            settings, (level, text) => log?.Log(level, "{Message}", PrintableText.Line(text)), Terminated);

    Etcd IPlainStore.Etcd => this;

    internal override IEtcdBackend Backend { get; }

    /// <summary>Ends the requests and watches, and disconnects. Locks and leases that are still held expire.</summary>
    public void Dispose() => Terminate();

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private static string NameOf(string property) => property == nameof(EtcdOptions.Endpoints)
        ? "endpoints"
        : property.Replace(nameof(EtcdOptions.Remote), nameof(EtcdRemoteOptions), StringComparison.Ordinal);
}
