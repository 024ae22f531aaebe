using System.Runtime.InteropServices;
using ActorEtcd.Host.Server.Api.Grpc.Wire;
using ActorEtcd.Wire;
using Google.Protobuf;
using Event = ActorEtcd.Host.Protos.Mvccpb.Event;
using KeyValue = ActorEtcd.Host.Protos.Mvccpb.KeyValue;
using WatchResponse = ActorEtcd.Host.Protos.Etcdserverpb.WatchResponse;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>A watch response whose events stay as the member has encoded them, for all its watchers.</summary>
/// <param name="Head">The other fields, which are encoded before the events.</param>
internal readonly record struct RelayedResponse(WatchResponse Head, ReadOnlyMemory<byte> Events = default) : IGrpcPieces
{
    /// <summary>About the largest request.</summary>
    private const int FragmentBytes = 1536 * 1024;

    public long FirstRevision => RevisionOf(NextEvent(Events, out _));

    /// <param name="filters">The events that they exclude are removed, in place.</param>
    /// <param name="last">That of the last event before filtering, or zero.</param>
    public static RelayedResponse Parse(ReadOnlyMemory<byte> bytes, (bool NoPut, bool NoDelete) filters, out long last)
    {
        // The tag of an event has one byte.
        var reader = new ProtoReader(bytes);
        var start = reader.Seek(WatchResponse.EventsFieldNumber) ? reader.Position - 1 : bytes.Length;
        var kept = start;
        last = 0;
        for (int at = start, size; at < bytes.Length; at += size)
        {
            var change = NextEvent(bytes[at..], out size);
            last = Math.Max(last, RevisionOf(change));
            if (!(new ProtoFields(change).Bool(Event.TypeFieldNumber) ? filters.NoDelete : filters.NoPut))
            {
                bytes.Slice(at, size).CopyTo(MemoryMarshal.AsMemory(bytes[kept..]));
                kept += size;
            }
        }

        return new(WatchResponse.Parser.ParseFrom(bytes.Span[..start]), bytes[start..kept]);
    }

    /// <summary>Leaves out the events below a revision.</summary>
    public RelayedResponse From(long revision)
    {
        var events = Events;
        while (!events.IsEmpty && RevisionOf(NextEvent(events, out var end)) < revision)
        {
            events = events[end..];
        }

        return this with { Events = events };
    }

    /// <summary>Divides a response that is marked as a fragment. The last part has no mark.</summary>
    public IEnumerable<RelayedResponse> Fragments()
    {
        var rest = Events;
        for (var taken = 0; Head.Fragment && rest.Length > FragmentBytes && taken < rest.Length;)
        {
            NextEvent(rest[taken..], out var size);
            if (taken > 0 && taken + size > FragmentBytes)
            {
                yield return new(Head, rest[..taken]);
                (rest, taken) = (rest[taken..], 0);
            }

            taken += size;
        }

        yield return new(Head.Fragment ? new(Head) { Fragment = false } : Head, rest);
    }

    public long ComputeSize() => Head.CalculateSize() + (long)Events.Length;

    public void WriteTo(ref WireWriter writer)
    {
        writer.WriteRaw(Head.ToByteArray());
        writer.WriteRaw(Events.Span);
    }

    public IEnumerable<ReadOnlyMemory<byte>> Pieces() => [Head.ToByteArray(), Events];

    private static ReadOnlyMemory<byte> NextEvent(ReadOnlyMemory<byte> events, out int end)
    {
        var reader = new ProtoReader(events);
        var found = reader.Seek(WatchResponse.EventsFieldNumber) ? reader.Bytes() : default;
        end = reader.Position;
        return found;
    }

    private static long RevisionOf(ReadOnlyMemory<byte> encodedEvent) => new ProtoFields(
        new ProtoFields(encodedEvent).Bytes(Event.KvFieldNumber)).Int64(KeyValue.ModRevisionFieldNumber);
}
