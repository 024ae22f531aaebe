namespace ActorEtcd.Log;

/// <summary>
/// Ties a configuration of two voters to a record at their arbiter. A member whose log has an epoch's entry has all
/// that was written alone before it, so the record needs no term or index.
/// </summary>
/// <param name="Record">The record's random name, which is never used again; 0 without an arbiter.</param>
/// <param name="Number">Counts from 1 for each record.</param>
internal readonly record struct ArbiterEpoch(ulong Record, long Number)
{
    public static readonly ArbiterEpoch None;

    public bool IsNone => Record == 0;

    public override string ToString() => IsNone ? "none" : $"{Record:x16}/{Number}";
}
