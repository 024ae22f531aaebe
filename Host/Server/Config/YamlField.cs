namespace ActorEtcd.Host.Server.Config;

/// <summary>A field's name, value and line number.</summary>
internal sealed record YamlField(string Name, YamlValue Value, long Line);
