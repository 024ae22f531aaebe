#pragma warning disable IDE0130 // Applications import one namespace, the released one.
namespace ActorEtcd.Client;

/// <summary>What a phase of <see cref="EtcdPersistence.CopyAsync"/> has processed.</summary>
public sealed class JournalCopyProgress
{
    internal JournalCopyProgress(string phase, int ids, int totalIds, long events, long taggedEvents, long snapshots)
        => (Phase, Ids, TotalIds, Events, TaggedEvents, Snapshots) = (phase, ids, totalIds, events, taggedEvents, snapshots);

    /// <summary><c>listing</c>, <c>checking the source</c>, <c>checking the target</c>, <c>copying</c> or <c>comparing</c>.</summary>
    public string Phase { get; }

    /// <summary>The persistence ids that the phase has finished.</summary>
    public int Ids { get; }

    /// <summary>The persistence ids of the source; 0 while they are listed.</summary>
    public int TotalIds { get; }

    public long Events { get; }

    public long TaggedEvents { get; }

    public long Snapshots { get; }

    public override string ToString() => $"{Phase}: {Ids} of {TotalIds} ids, {Events} events ({TaggedEvents} with tags), {Snapshots} snapshots";
}
