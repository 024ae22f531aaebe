using ActorEtcd.Host.Member.AkkaPersistence.Copying;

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

    /// <summary>The tags that a read journal omits or alters in <c>EventEnvelope.Tags</c>.</summary>
    public IReadOnlyCollection<string> Tags { get; init; } = [];

    /// <summary>Accepts a target that does not store the manifests of event adapters, such as Akka.Persistence.Sql.</summary>
    public bool IgnoreManifests { get; init; }

    /// <summary>Compares an event or snapshot with its copy. By default all fields must be equal, including private ones.</summary>
    public Func<object, object, bool> AreEqual { get; init; } = ObjectDigest.AreEqual;

    /// <summary>Receives the progress about once a second, and at the end of each phase.</summary>
    public IProgress<JournalCopyProgress>? Progress { get; init; }

    /// <summary>How long to wait for each response of a plug-in; two minutes by default.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);
}
