using System.Collections.Immutable;

namespace ActorEtcd.Messages;

/// <summary>The records of a result that are encoded only when somebody needs them all in memory.</summary>
internal interface IDeferredRecords
{
    int Count { get; }

    ImmutableArray<ReadOnlyMemory<byte>> Encoded { get; }
}
