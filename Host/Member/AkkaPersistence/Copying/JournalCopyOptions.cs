#pragma warning disable IDE0130 // Applications import one namespace, the released one.
namespace ActorEtcd.Client;

/// <summary>Options of <see cref="EtcdPersistence.CopyAsync"/>.</summary>
public sealed class JournalCopyOptions
{
    /// <summary>The source. Without a read journal, tags and the order between persistence ids are not copied.</summary>
    public required PersistencePlugins From { get; init; }

    /// <summary>The target. For each id, it must be empty or hold the start of an earlier copy.</summary>
    public required PersistencePlugins To { get; init; }

    /// <summary>
    /// Ids to copy besides those that the source's queries list. Queries may omit an id that has only snapshots left, so this is
    /// required unless the source is ActorEtcd.
    /// </summary>
    public IReadOnlyCollection<string>? PersistenceIds { get; init; }

    /// <summary>All tags, for a read journal that does not report them in <c>EventEnvelope.Tags</c>.</summary>
    public IReadOnlyCollection<string> Tags { get; init; } = [];

    /// <summary>Receives the progress about once a second, and at the end of each phase.</summary>
    public IProgress<JournalCopyProgress>? Progress { get; init; }

    /// <summary>How long to wait for each response of a plug-in; two minutes by default.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);
}
