using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence;
using Akka.Configuration;

namespace ActorEtcd.Host.Server.Startup;

/// <summary>The actor system's configuration: the operator's own file, then what the flags decide, over <c>hocon/host.conf</c> and the libraries' defaults.</summary>
internal static class AkkaConfig
{
    private const string ResourceName = "ActorEtcd.Host.host.conf";

    // With either key, the Etcd extension would start a second node or a client, and the server would fail.
    private const string NoEmbedding = """akka.etcd { data-directory = "", endpoints = "" }""";

    public static Akka.Configuration.Config For(ServerOptions options, Akka.Configuration.Config member)
    {
        var text = $$"""
            akka.loglevel = {{(options.Log.Threshold == LogSeverity.Debug ? "DEBUG" : "INFO")}}
            akka.cluster.app-version = "{{options.CompatVersion}}"
            """;
        return ConfigurationFactory.ParseString(NoEmbedding)
            .WithFallback(ConfigurationFactory.ParseString(options.Hocon ?? string.Empty))
            .WithFallback(ConfigurationFactory.ParseString(text))
            .WithFallback(member)
            .WithFallback(Embedded())
            .WithFallback(EtcdConfig.Default())
            .WithFallback(PersistenceConfig.Default());
    }

    /// <summary>The configuration of a local actor system without a member.</summary>
    public static Akka.Configuration.Config ForActorsAlone()
        => ConfigurationFactory.ParseString("akka.actor.provider = local").WithFallback(Embedded()).WithFallback(EtcdConfig.Default());

    private static Akka.Configuration.Config Embedded()
    {
        using var stream = typeof(AkkaConfig).Assembly.GetManifestResourceStream(ResourceName);
        Invariant.Check(stream is not null, $"{ResourceName} is not embedded");
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }
}
