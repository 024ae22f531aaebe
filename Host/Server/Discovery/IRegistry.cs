namespace ActorEtcd.Host.Server.Discovery;

/// <summary>
/// The registrations for one token in a discovery service. Every method throws <see cref="RegistryUnavailableException"/> for transient
/// failures and <see cref="ActorEtcd.Host.Config.ConfigException"/> for permanent ones.
/// </summary>
internal interface IRegistry : IAsyncDisposable
{
    Task<RegistryState> ReadAsync(CancellationToken cancellation);

    /// <summary>Adds a registration.</summary>
    Task RegisterAsync(string id, string text, CancellationToken cancellation);

    /// <summary>Waits for a registration after the given index. May return spuriously.</summary>
    Task WaitAsync(long after, CancellationToken cancellation);
}
