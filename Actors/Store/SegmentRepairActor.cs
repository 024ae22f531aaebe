using ActorEtcd.Dispatch;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Store;

/// <summary>
/// Repairs one segment: requests the missing records from one peer after another, rewrites the file, reports to its parent and stops.
/// It blocks on the disk.
/// <code>
/// RecordsRead   requests the rest of the gap or the next gap; finally SegmentRepaired, or tries the next peer
/// Timeout       retries, and after several attempts tries the next peer
/// </code>
/// </summary>
internal sealed class SegmentRepairActor : UntypedActor, IWithTimers
{
    private readonly ISegmentStorage _storage;
    private readonly SegmentInfo _info;
    private readonly Queue<IActorRef> _members;
    private readonly SegmentTransferSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<List<ReadOnlyMemory<byte>>> _records = [];
    private SegmentRepair? _repair;
    private IActorRef _source = ActorRefs.Nobody;
    private Revision _after;
    private long _transfer;
    private long _received;
    private int _attempts;

    public SegmentRepairActor(
        ISegmentStorage storage, SegmentInfo info, IReadOnlyList<IActorRef> members, SegmentTransferSettings settings)
    {
        _storage = storage;
        _info = info;
        _members = new Queue<IActorRef>(members);
        _settings = settings;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="members">The segments actors of the other members.</param>
    public static Props Props(
        ISegmentStorage storage, SegmentInfo info, IReadOnlyList<IActorRef> members, SegmentTransferSettings settings)
        => Akka.Actor.Props.Create(() => new SegmentRepairActor(storage, info, members, settings))
            .WithDispatcher(settings.FetchDispatcher);

    protected override void PreStart()
    {
        if (_storage.ReadDamaged(_info) is not { } bytes)
        {
            End(new SegmentRepairFailed(_info, "its storage does not support repair"));
            return;
        }

        _repair = new SegmentRepair(_info, bytes);
        AskNextMember(_repair, "there is no peer to repair from");
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case RecordsRead read when _repair is not null && read.Transfer == _transfer:
                Take(read, _repair);
                break;
            case SegmentMessage:
                // A response to an earlier request.
                break;
            case Timeout when _repair is not null:
                OnTimeout(_repair);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void AskNextMember(SegmentRepair repair, string reason)
    {
        if (!_members.TryDequeue(out var next))
        {
            End(new SegmentRepairFailed(_info, reason) { Gaps = repair.IsExplainedByGaps ? repair.Gaps : null });
            return;
        }

        _source = next;
        _records.Clear();
        _received = 0;
        NextGap(repair);
    }

    private void NextGap(SegmentRepair repair)
    {
        if (_records.Count == repair.Gaps.Length)
        {
            Finish(repair);
            return;
        }

        _after = repair.Gaps[_records.Count].After;
        _records.Add([]);
        _attempts = 0;
        Ask(repair);
    }

    private void Ask(SegmentRepair repair)
    {
        _source.Tell(new ReadRecords(++_transfer, _after, repair.Gaps[_records.Count - 1].Before, _settings.ChunkBytes));
        Timers.StartSingleTimer(nameof(Timeout), Timeout.Instance, _settings.ReplyTimeout);
    }

    private void Take(RecordsRead read, SegmentRepair repair)
    {
        _attempts = 0;
        _received += read.Bytes.Length;
        var rest = read.Bytes;
        while (RecordFrame.IsIntact(rest.Span))
        {
            var frame = RecordFrame.At(rest.Span);
            _records[^1].Add(rest[..frame.Length]);
            _after = frame.Revision;
            rest = rest[frame.Length..];
        }

        // A peer that has not compacted returns more than the segment held. Far more cannot match.
        if (!rest.IsEmpty || _received > 2L * _info.Length || (read.Bytes.IsEmpty && !read.IsEnd))
        {
            AskNextMember(repair, $"{_source} sent {_received} bytes that include records which do not match the segment");
        }
        else if (read.IsEnd)
        {
            NextGap(repair);
        }
        else
        {
            Ask(repair);
        }
    }

    private void OnTimeout(SegmentRepair repair)
    {
        if (++_attempts < _settings.AttemptsMax)
        {
            Ask(repair);
        }
        else
        {
            AskNextMember(repair, $"{_source} did not respond");
        }
    }

    private void Finish(SegmentRepair repair)
    {
        if (repair.Fill(_records) is not { } whole)
        {
            AskNextMember(repair, $"{_source} does not have the same records");
            return;
        }

        try
        {
            _storage.Mend(_info, whole);
            _log.Info("repaired segment {0} with {1} bytes from {2}", _info.Id, _received, _source);
            End(new SegmentRepaired(_info, _received));
        }
        catch (SegmentWriteException failure)
        {
            End(new SegmentRepairFailed(_info, failure.Message));
        }
    }

    private void End(object verdict)
    {
        _repair = null;
        Context.Parent.Tell(verdict);
        Context.Stop(Self);
    }

    private sealed class Timeout : INodeMessage
    {
        public static readonly Timeout Instance = new();
    }
}
