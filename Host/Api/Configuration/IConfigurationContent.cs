using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>A copy of what a configuration source follows. Not thread-safe.</summary>
internal interface IConfigurationContent
{
    EtcdRange Range { get; }

    /// <summary>Why the last update was not taken, or null.</summary>
    string? Problem => null;

    void Apply(EtcdUpdate update);

    /// <param name="ignored">Receives each key that is left out, and the reason.</param>
    Dictionary<string, string?> ToSettings(List<(Bytes Key, string Reason)> ignored);
}
