using ActorEtcd.Client;
using Akka.Persistence;

namespace ActorEtcd.Host.Member.AkkaPersistence.Copying;

/// <summary>Compares what two plug-ins hold of a persistence id. Each method describes the first difference, or returns null.</summary>
internal sealed class JournalComparison(JournalCopyOptions options, PluginProtocol source, JournalIndex sourceIndex, PluginProtocol target, JournalIndex targetIndex, CopyPhase phase)
{
    private const string Content = "content (both sides need the same serializer)";

    /// <summary>Whether the target holds nothing but the start of the source, which ends at <paramref name="copied"/>.</summary>
    public async Task<string?> StartAsync(string id, long copied)
    {
        if (copied > 0 && copied > await source.HighestAsync(id).ConfigureAwait(false))
        {
            return $"only the target has reached sequence number {copied}";
        }

        return await EventsAsync(source.EventsAsync(id, 1, copied), target.EventsAsync(id, 1, copied).Where(static found => found.Payload is not JournalCopy.Placeholder)).ConfigureAwait(false)
            ?? await target.SnapshotsAsync(id).Select(DifferenceAsync).FirstOrDefaultAsync(static difference => difference is not null).ConfigureAwait(false);

        async ValueTask<string?> DifferenceAsync(SelectedSnapshot copy, CancellationToken _)
            => SnapshotDifference(await source.SnapshotAtAsync(id, copy.Metadata.SequenceNr).ConfigureAwait(false), copy);
    }

    public async Task<string?> WholeAsync(string id)
    {
        var (highest, copied) = (await source.HighestAsync(id).ConfigureAwait(false), await target.HighestAsync(id).ConfigureAwait(false));

        // Rejected writes can raise the highest number beyond the last event. No plug-in can be told to repeat that, and no actor needs it.
        if (copied > highest || (copied < highest && !await target.EventsAsync(id, Math.Max(1, copied), copied).AnyAsync().ConfigureAwait(false)))
        {
            return $"the highest sequence number is {highest} in the source and {copied} in the target";
        }

        return await EventsAsync(source.EventsAsync(id, 1, highest), target.EventsAsync(id, 1, copied)).ConfigureAwait(false)
            ?? await FirstDifferenceAsync(source.SnapshotsAsync(id), target.SnapshotsAsync(id), SnapshotDifference).ConfigureAwait(false);
    }

    // Null marks the end of a sequence.
    private static ValueTask<string?> FirstDifferenceAsync<T>(IAsyncEnumerable<T?> originals, IAsyncEnumerable<T?> copies, Func<T?, T?, string?> compare)
        where T : class
        => originals.Append(null).Zip(copies.Append(null), (original, copy) => original is null && copy is null ? null : compare(original, copy))
            .FirstOrDefaultAsync(static difference => difference is not null);

    private static string Mismatch(string kind, long? original, long? copy)
        => $"the source has {(original is null ? $"no {kind}" : $"{kind} {original}")} where the target has {(copy is null ? "none" : $"{kind} {copy}")}";

    private ValueTask<string?> EventsAsync(IAsyncEnumerable<IPersistentRepresentation> originals, IAsyncEnumerable<IPersistentRepresentation> copies)
        => FirstDifferenceAsync<IPersistentRepresentation>(originals, copies, EventDifference);

    private string? EventDifference(IPersistentRepresentation? original, IPersistentRepresentation? copy)
    {
        if (original is null || copy is null || original.SequenceNr != copy.SequenceNr)
        {
            return Mismatch("event", original?.SequenceNr, copy?.SequenceNr);
        }

        // Some journals return the serializer's manifest for an event that had none.
        phase.AddEvent(sourceIndex.TagsOf(original));
        var part = !options.AreEqual(original.Payload, copy.Payload) ? Content
            : !sourceIndex.TagsOf(original).SequenceEqual(targetIndex.TagsOf(copy)) ? "tags"
            : !options.IgnoreManifests && !string.IsNullOrEmpty(original.Manifest) && original.Manifest != copy.Manifest
                ? "manifest (set IgnoreManifests if the target stores none and no event adapter needs it)"
            : null;
        return part is null ? null : $"event {original.SequenceNr} differs in its {part}";
    }

    private string? SnapshotDifference(SelectedSnapshot? original, SelectedSnapshot? copy)
    {
        phase.Add(snapshots: 1);
        return original is null || copy is null || original.Metadata.SequenceNr != copy.Metadata.SequenceNr ? Mismatch("snapshot", original?.Metadata.SequenceNr, copy?.Metadata.SequenceNr)
            : options.AreEqual(original.Snapshot, copy.Snapshot) ? null
            : $"snapshot {original.Metadata.SequenceNr} differs in its {Content}";
    }
}
