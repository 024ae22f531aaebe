#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>The options of the client for <see cref="EtcdOptions.Endpoints"/>. Each sets a key under <c>akka.etcd.remote</c>.</summary>
public sealed class EtcdRemoteOptions
{
    /// <summary>PEM file with the CAs that sign the members' certificates. By default the machine's CAs are trusted.</summary>
    public string? CaFile { get; set; }

    /// <summary>PEM file with the client certificate. It is reloaded when it changes.</summary>
    public string? CertFile { get; set; }

    /// <summary>PEM file with the key of <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; set; }

    /// <summary>The user for a cluster with auth enabled. Its token is renewed automatically.</summary>
    public string? User { get; set; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string? Password { get; set; }

    /// <summary>How long a connection attempt may take before the next endpoint is tried; 2 seconds by default.</summary>
    public TimeSpan? ConnectTimeout { get; set; }

    /// <summary>
    /// How long a request may take, including failover and retries; 15 seconds by default. A member that is silent for a third of it
    /// is abandoned.
    /// </summary>
    public TimeSpan? RequestTimeout { get; set; }

    /// <summary>Whether the client also uses the client URLs that the current voters advertise; off by default.</summary>
    public bool? SyncEndpoints { get; set; }
}
