namespace ActorEtcd.Specs.Mutation;

/// <summary>An entry of areas.json: its share of the sample, and patterns for its source files and specs.</summary>
internal sealed record Area(string Name, int Percent, string Files, string Specs);
