using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Util;

namespace ActorEtcd.Host.Member.Embedding;

/// <summary>
/// A node relies on parts of Akka.NET that are no public API; <c>docs/internals/architecture.md</c> lists them. NuGet
/// only warns if an application overrides our version range, and a changed frame format would show only as peers that
/// never respond.
/// </summary>
internal static class AkkaAssumptions
{
    private const string SystemClass = "Akka.Actor.Internal.ActorSystemImpl";

    public static void Require() => Require(
        typeof(ActorSystem).Assembly.GetName().Version!, Type.GetType($"{SystemClass}, Akka"));

    public static void Require(Version akka, Type? systemClass)
    {
        Type[] parameters =
            [typeof(string), typeof(Akka.Configuration.Config), typeof(ActorSystemSetup), typeof(Option<Props>?)];
        var cause = akka is not { Major: 1, Minor: 5 } ? "it relies on the remoting and journal protocols of 1.5"
            : systemClass?.GetConstructor(parameters) is null ? $"the constructor of {SystemClass} has changed"
            : null;
        if (cause is not null)
        {
            throw new ConfigurationException(
                $"akka.etcd: a node cannot run on Akka.NET {akka}, because {cause}; " +
                "upgrade ActorEtcd, or use the lowest version of Akka.NET that its package allows");
        }
    }
}
