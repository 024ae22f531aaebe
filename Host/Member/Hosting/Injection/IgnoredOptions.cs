using ActorEtcd.Client;
using ActorEtcd.Host.Api.Injection;
using ActorEtcd.Host.Api.Workers;
using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.Member.Hosting.Injection;

/// <summary>
/// <c>WithEtcd</c> has no access to the services. A test that redirects the store with <c>Configure</c> would thus
/// write to the production cluster without a warning.
/// </summary>
internal static class IgnoredOptions
{
    private const string Problem = "Configure<EtcdOptions> names another store than WithEtcd, which does not read it; "
        + "pass the value of IOptions<EtcdOptions> to WithEtcd";

    /// <summary>Runs before the client connects.</summary>
    public static void Check(ActorSystem system)
    {
        var setup = system.Settings.Setup.Get<DependencyResolverSetup>();
        var services = setup.HasValue ? setup.Value.DependencyResolver : null;
        var hasOtherUse = services?.GetService<HostContext>() is { IsInTestKit: true }
            || services?.GetService<StoreRegistration.PlainRequest>() is not null;
        var options = hasOtherUse ? null : services?.GetService<IOptions<EtcdOptions>>()?.Value;
        if (options is null or { Endpoints: null or "", DataDirectory: null or "" })
        {
            return;
        }

        // An application may derive its store from the configured one, and must keep starting.
        if (Differs("akka.etcd.endpoints", options.Endpoints)
            || Differs("akka.etcd.data-directory", options.DataDirectory))
        {
            Logging.GetLogger(system, "etcd").Warning(Problem);
        }

        bool Differs(string key, string? configured)
            => system.Settings.Config.GetString(key, string.Empty) is { Length: > 0 } used && used != configured;
    }
}
