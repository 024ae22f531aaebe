using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Injection;

/// <summary>
/// The store of <c>services.AddEtcd(options)</c>, as opposed to that of the application's actor system. It starts when
/// it is first resolved, at the latest before the hosted services, and stops after them or with the service provider.
/// </summary>
internal interface IPlainStore : IAsyncDisposable, IDisposable
{
    Etcd Etcd { get; }
}
