using System.Runtime.Serialization;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Compatibility;
using Akka.Actor;
using Hyperion;
using Serializer = Akka.Serialization.Serializer;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// Serializes watch events for remote subscribers, with Hyperion. It accepts only the two types below, so a sender cannot name another.
/// Readers skip unknown fields.
/// </summary>
internal sealed class EtcdEventSerializer(ExtendedActorSystem system) : Serializer(system)
{
    private const string Feature = "sending watch events to remote actors";

    public override int Identifier => 2108;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        Trimming.Refuse(Feature);
        EventForm form = obj switch
        {
            EtcdEvent change => new EventForm
            {
                IsDelete = change.IsDelete,
                Entry = FormOf(change.Entry),
                Previous = change.Previous is { } previous ? FormOf(previous) : null,
            },
            EtcdWatchEnded ended => new EventForm { Error = (int)ended.Error, Revision = ended.Revision },
            _ => throw new ArgumentException($"{obj.GetType()} is not a watch event", nameof(obj)),
        };
        using var stream = new MemoryStream();
        Closed.Serializer.Serialize(form, stream);
        return stream.ToArray();
    }

    public override object FromBinary(byte[] bytes, Type type)
    {
        Trimming.Refuse(Feature);
        using var stream = new MemoryStream(bytes, writable: false);
        return Closed.Serializer.Deserialize<object>(stream) switch
        {
            EventForm { Entry: { } entry } change => new EtcdEvent(change.IsDelete, EntryOf(entry), change.Previous is { } previous ? EntryOf(previous) : null),
            EventForm ended => new EtcdWatchEnded((EtcdError)ended.Error, ended.Revision),
            _ => throw new SerializationException("malformed watch event"),
        };
    }

    private static EntryForm FormOf(EtcdEntry entry) => new()
    {
        Key = entry.Key.ToArray(),
        Value = entry.Value.ToArray(),
        CreateRevision = entry.CreateRevision,
        ModRevision = entry.ModRevision,
        Version = entry.Version,
        Lease = entry.Lease.Value,
    };

    private static EtcdEntry EntryOf(EntryForm form)
        => new(form.Key, form.Value, form.CreateRevision, form.ModRevision, form.Version, new LeaseId(form.Lease));

    private sealed class EventForm
    {
        public bool IsDelete;
        public EntryForm? Entry;
        public EntryForm? Previous;
        public int Error;
        public long Revision;
    }

    private sealed class EntryForm
    {
        public byte[] Key = [];
        public byte[] Value = [];
        public long CreateRevision;
        public long ModRevision;
        public long Version;
        public long Lease;
    }

    // A separate class, so that Hyperion is loaded on first use and not at start-up.
    private static class Closed
    {
        public static readonly Hyperion.Serializer Serializer = new(new SerializerOptions(
            versionTolerance: true,
            preserveObjectReferences: false,
            surrogates: null,
            serializerFactories: null,
            knownTypes: null,
            ignoreISerializable: true,
            packageNameOverrides: [FormerAssemblyName.Read],
            disallowUnsafeTypes: true,
            typeFilter: new TwoForms()));
    }

    // Hyperion includes the assembly version when writing but not when reading, so its built-in filter rejects one of the two.
    private sealed class TwoForms : ITypeFilter
    {
        private static readonly string?[] Names = [typeof(EventForm).FullName, typeof(EntryForm).FullName];

        public bool IsAllowed(string typeName)
            => typeName.Split(", ") is [var name, FormerAssemblyName.Own, ..] && Names.Contains(name);
    }
}
