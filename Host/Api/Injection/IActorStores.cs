using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Injection;

/// <summary>The stores that need Akka.NET. The package ActorEtcd supplies them as a plug-in.</summary>
internal interface IActorStores
{
    /// <summary>Null in an application without that package. The trimmer follows the constant name.</summary>
    static IActorStores? Installed { get; }
        = Type.GetType("ActorEtcd.Host.Member.Hosting.Injection.ActorStores, ActorEtcd.Member") is { } type
            ? (IActorStores?)Activator.CreateInstance(type)
            : null;

    /// <summary>Starts a store in an actor system that the application does not see.</summary>
    /// <param name="key">The key of the service and the name of its options; null for the default store.</param>
    IPlainStore Start(IServiceProvider services, string? key);

    bool HasActorSystem(IServiceProvider services);

    bool HasWithEtcd(IServiceProvider services);

    Etcd OfActorSystem(IServiceProvider services);

    /// <summary>Throws if the application's actor system has another store than its default options describe.</summary>
    void RefuseSecondStore(IServiceProvider services);
}
