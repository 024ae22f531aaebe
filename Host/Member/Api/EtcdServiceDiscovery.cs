using System.Globalization;
using System.Net;
using Akka.Actor;
using Akka.Discovery;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// An Akka.Discovery method, <c>akka.discovery.method = etcd</c>. Each service instance is a key <c>prefix/service/instance</c> or
/// <c>prefix/service/port name/instance</c> with the value <c>host:port</c>. With a lease, the instance disappears when its process
/// stops renewing it.
/// </summary>
public sealed class EtcdServiceDiscovery : ServiceDiscovery
{
    private readonly Etcd _etcd;
    private readonly string _prefix;

    public EtcdServiceDiscovery(ExtendedActorSystem system, Akka.Configuration.Config config)
    {
        _etcd = Etcd.Get(system);
        _prefix = config.GetString("prefix", "/akka/discovery/");
    }

    /// <summary>Reads the instances of a service. The read is linearizable.</summary>
    /// <exception cref="TimeoutException">The store did not respond in time.</exception>
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var found = await _etcd.GetPrefixAsync(PrefixOf(lookup.ServiceName, lookup.PortName)).Observed().WaitAsync(resolveTimeout).ConfigureAwait(false);
        return new Resolved(lookup.ServiceName, found.Select(static entry => Parse(entry.ToString())).OfType<ResolvedTarget>().Distinct());
    }

    /// <summary>
    /// Registers a service instance until its lease expires or its key is deleted. Throws <see cref="EtcdException"/> if the write
    /// fails. <c>WithEtcdDiscovery</c> keeps the application's own instance registered.
    /// </summary>
    public Task RegisterAsync(string service, string instance, ResolvedTarget target, LeaseId lease = default, string? portName = null)
        => _etcd.PutAsync(PrefixOf(service, portName) + instance, AddressOf(target), lease);

    internal static string AddressOf(ResolvedTarget target) => target switch
    {
        { Port: null } => target.Host,
        { Host: [not '[', ..] host } when host.Contains(':') => string.Create(CultureInfo.InvariantCulture, $"[{host}]:{target.Port}"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{target.Host}:{target.Port}"),
    };

    internal string PrefixOf(string service, string? portName) => portName is null ? $"{_prefix}{service}/" : $"{_prefix}{service}/{portName}/";

    // Any client can write these keys, so a value that is not a host is skipped.
    private static ResolvedTarget? Parse(string text)
    {
        var colon = text.LastIndexOf(':');
        var hasPort = colon > 0 && text.IndexOf(']', colon) < 0 && (text.IndexOf(':') == colon || text[colon - 1] == ']');
        var host = (hasPort ? text[..colon] : text).Trim('[', ']');
        int? port = null;
        if (hasPort)
        {
            if (!ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                return null;
            }

            port = number;
        }

        return Uri.CheckHostName(host) == UriHostNameType.Unknown
            ? null
            : new ResolvedTarget(host, port, IPAddress.TryParse(host, out var address) ? address : null);
    }
}
