using ActorEtcd.Client;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Member.AkkaPersistence;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>events</c> command: prints the journal of a persistent actor, with a line for each event.</summary>
internal static class EventsCommand
{
    public static readonly CtlFlag[] Flags =
    [
        CtlFlag.Text("journal-prefix", "/akka/persistence/", "The prefix setting of the journal."),
        CtlFlag.Number("from", "The first sequence number to print.", "1"),
    ];

    public static async Task RunAsync(CtlContext context)
    {
        if (context.Arguments is not [var id])
        {
            throw CtlException.BadArguments("events needs one persistence id");
        }

        await using var client = await context.ConnectAsync();
        var keys = new KeyLayout(context.Flags.Text("journal-prefix"));
        var from = Math.Max(1, context.Flags.Number("from"));

        // A record is keyed by its last event.
        var start = LosslessUtf8.ToByteString(keys.Records(id) + KeyLayout.Number(from));
        var end = KeyRange.PrefixEnd(LosslessUtf8.ToByteString(keys.Records(id)));
        var hasEvents = false;
        await foreach (var page in new PagedReader(client, context.CommandTimeout).ScanAsync(start, end))
        {
            context.Console.Terminated.ThrowIfCancellationRequested();
            foreach (var (sequenceNr, stored) in page.Kvs.SelectMany(one => Decode(one).Between(from, long.MaxValue)))
            {
                Print(context.Out, sequenceNr, stored);
                hasEvents = true;
            }
        }

        if (!hasEvents)
        {
            context.Error($"no events; the persistence ids are the keys below {GoText.Quote(keys.Ids)}");
        }
    }

    private static EventRecord Decode(KeyValue record)
    {
        try
        {
            return EventRecord.Decode(new EtcdEntry(record.Key.Memory, record.Value.Memory, 0, 0, 0, LeaseId.None));
        }
        catch (InvalidDataException unreadable)
        {
            throw new CtlException(CtlExit.Error, unreadable.Message);
        }
    }

    private static void Print(CtlWriter output, long sequenceNr, StoredEvent stored) => output.WriteObject(json =>
    {
        json.WriteNumber("sequence_nr", sequenceNr);
        json.WriteString("time", new DateTime(stored.Timestamp, DateTimeKind.Utc));
        json.WriteStartArray("tags");
        Array.ForEach(stored.Tags, tag => json.WriteStringValue(tag));
        json.WriteEndArray();
        if (stored.Manifest.Length > 0)
        {
            json.WriteString("adapter_manifest", stored.Manifest);
        }

        json.WriteNumber("serializer", stored.Payload.SerializerId);
        json.WriteString("manifest", stored.Payload.Manifest);
        json.WriteBytes("payload", stored.Payload.Data);
    });
}
