#pragma warning disable IDE0130 // Applications import one namespace, the released one.
namespace ActorEtcd.Client;

/// <summary>The configuration paths of Akka.Persistence plug-ins that belong together.</summary>
public sealed class PersistencePlugins(string journal, string? snapshotStore, string? readJournal)
{
    /// <summary>The journal.</summary>
    public string Journal => journal;

    /// <summary>The snapshot store, or null if there is none.</summary>
    public string? SnapshotStore => snapshotStore;

    /// <summary>The read journal, or null if there is none.</summary>
    public string? ReadJournal => readJournal;

    /// <summary>The usual paths for a name such as <c>etcd</c> or <c>sql</c>.</summary>
    public static PersistencePlugins Named(string identifier)
        => new($"akka.persistence.journal.{identifier}", $"akka.persistence.snapshot-store.{identifier}", $"akka.persistence.query.journal.{identifier}");
}
