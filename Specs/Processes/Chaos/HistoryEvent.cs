namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>A change delivered by a watch. The value is null for a deletion.</summary>
internal sealed record HistoryEvent(long Revision, string Key, string? Value);
