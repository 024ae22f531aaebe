using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Specs.Processes.Chaos.Machines;
using ActorEtcd.Specs.Processes.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Records every change under a prefix with its previous value. Resumes from progress notifications, which verifies them. Prefers one
/// member.
/// </summary>
internal class HistoryWatch : ClusterWatch
{
    private readonly ChaosLog _log;
    private readonly WatchJudge _judge;
    private readonly RetentionJudge? _retention;

    /// <param name="members">Whom it may ask.</param>
    /// <param name="first">The place of the one that it prefers.</param>
    /// <param name="log">Where it says what is wrong.</param>
    /// <param name="prefix">null: every key.</param>
    /// <param name="retention">null if no compaction may overtake the watch.</param>
    public HistoryWatch(
        IReadOnlyList<MemberProcess> members,
        int first,
        ChaosLog log,
        string? prefix = null,
        RetentionJudge? retention = null)
        : base(members, first, From(prefix), To(prefix), fromRevision: 2)
    {
        _log = log;
        _retention = retention;
        _judge = new WatchJudge(log.Violation);
        Prefix = prefix;
    }

    public string? Prefix { get; }

    public HistoryEvent[] Events => Read(() => _judge.Events.ToArray());

    protected override TimeSpan SilenceMax => TimeSpan.FromSeconds(4);

    protected override void Ask(WatchCreateRequest request)
    {
        request.PrevKv = true;
        request.ProgressNotify = true;
    }

    protected override void OnProgress(MemberProcess member, long revision)
    {
        _judge.Progress(revision);
        GoOnFrom(revision + 1);
    }

    protected override void OnCanceled(MemberProcess member, WatchResponse response)
    {
        if (_retention is null || response.CompactRevision <= NextRevision)
        {
            _log.Violation(
                $"{member.Settings.Name} cancelled the watch from {NextRevision}: compacted "
                + $"{response.CompactRevision}, reason '{response.CancelReason}'");
            return;
        }

        var (missed, through) = _retention.Missed(member.Settings.Name, NextRevision, response.CompactRevision);
        Change(() =>
        {
            Array.ForEach(Array.FindAll(missed, IsInRange), _judge.Borrow);
            GoOnFrom(through + 1);
        });
    }

    protected override void Take(MemberProcess member, Event change)
    {
        bool isPut = change.Type == Event.Types.EventType.Put;
        string key = change.Kv.Key.ToStringUtf8();
        (long revision, string? value) = (change.PrevKv?.ModRevision ?? 0, change.PrevKv?.Value.ToStringUtf8());
        if (_retention is not null && change.PrevKv is null && _judge.ValueOf(key) is { } before)
        {
            _retention.LackedPrevious(member.Settings.Name, change.Kv.ModRevision);
            (revision, value) = (before.Revision, before.Value);
        }

        _judge.Take(
            member.Settings.Name,
            NextRevision,
            new HistoryEvent(change.Kv.ModRevision, key, isPut ? change.Kv.Value.ToStringUtf8() : null),
            revision,
            value);
    }

    private bool IsInRange(HistoryEvent change) => change.Key.StartsWith(Prefix ?? "", StringComparison.Ordinal);

    private static ByteString From(string? prefix) => ByteString.CopyFromUtf8(prefix ?? "\0");

    private static ByteString To(string? prefix) =>
        ByteString.CopyFromUtf8(prefix == null ? "\0" : prefix[..^1] + (char)(prefix[^1] + 1));
}
