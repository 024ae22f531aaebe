namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>An input before its target adds lengths and checksums, so that most mutations get past those checks.</summary>
/// <param name="Kind">Selects among the target's parsers. Never mutated.</param>
/// <param name="Parts">Frames, records, pages or messages.</param>
internal sealed record FuzzInput(string Kind, params byte[][] Parts);
