using System.Buffers.Binary;
using ActorEtcd.Client;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>The events of one atomic write, stored under one key. Their sequence numbers are consecutive and end at <c>Last</c>.</summary>
/// <param name="Bucket">The bucket of the record's tag entries; see <see cref="TagOffsets"/>.</param>
internal sealed record EventRecord(long Last, long Bucket, string WriterGuid, StoredEvent[] Events)
{
    public long First => Last - Events.Length + 1;

    public IEnumerable<string> Tags => Events.SelectMany(static stored => stored.Tags).Distinct();

    /// <summary>Serializes a write that has passed the event adapters. The timestamp is the current time by default.</summary>
    public static EventRecord Of(ExtendedActorSystem system, AtomicWrite write, string? defaultSerializer = null, long timestamp = 0)
    {
        var events = (IReadOnlyList<IPersistentRepresentation>)write.Payload;
        if (write.LowestSequenceNr <= 0 || events.Index().Any(found => found.Item.SequenceNr != write.LowestSequenceNr + found.Index))
        {
            throw new NotSupportedException("the sequence numbers of an atomic write must be positive and consecutive");
        }

        timestamp = timestamp > 0 ? timestamp : system.Scheduler.Now.UtcTicks;
        return new EventRecord(write.HighestSequenceNr, Bucket: 0, events[0].WriterGuid ?? string.Empty, [.. events.Select(Store)]);

        StoredEvent Store(IPersistentRepresentation persistent) => new(
            timestamp,
            persistent.Manifest ?? string.Empty,
            persistent.Payload is Tagged { Tags: { } tags } ? [.. tags.Order(StringComparer.Ordinal)] : [],
            Payload.Of(system, persistent.Payload is Tagged tagged ? tagged.Payload : persistent.Payload, defaultSerializer));
    }

    public static EventRecord Decode(EtcdEntry entry) => StoredValue.Decode(entry, reader => new EventRecord(
        KeyLayout.LastOf(entry.Key.ToString()),
        reader.ReadInt64(),
        reader.ReadString(),
        StoredValue.ReadList(reader, static events => new StoredEvent(
            events.ReadInt64(),
            events.ReadString(),
            StoredValue.ReadList(events, static tags => KeyLayout.Unescape(tags.ReadString())),
            Payload.Read(events)))));

    /// <summary>A copy of an encoded record with another bucket. An earlier attempt may still hold the original.</summary>
    public static byte[] InBucket(byte[] encoded, long bucket)
    {
        byte[] copy = [.. encoded];
        BinaryPrimitives.WriteInt64LittleEndian(copy.AsSpan(1), bucket);
        return copy;
    }

    public byte[] Encode() => StoredValue.Encode(writer =>
    {
        writer.Write(Bucket);
        writer.Write(WriterGuid);
        writer.Write7BitEncodedInt(Events.Length);
        foreach (var stored in Events)
        {
            writer.Write(stored.Timestamp);
            writer.Write(stored.Manifest);
            writer.Write7BitEncodedInt(stored.Tags.Length);
            foreach (var tag in stored.Tags)
            {
                writer.Write(KeyLayout.Escape(tag));
            }

            stored.Payload.Write(writer);
        }
    });

    /// <summary>The events in an inclusive interval of sequence numbers.</summary>
    public IEnumerable<(long SequenceNr, StoredEvent Event)> Between(long from, long to)
        => Events.Select((stored, index) => (SequenceNr: First + index, Event: stored)).Where(found => found.SequenceNr >= from && found.SequenceNr <= to);
}

/// <summary>An event in a record. <c>Manifest</c> is that of the event adapter, and <c>Timestamp</c> is in UTC ticks.</summary>
internal sealed record StoredEvent(long Timestamp, string Manifest, string[] Tags, Payload Payload);
