using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Host.Tools.Restore.Undo;
using ActorEtcd.Host.Tools.Utl.Backup;
using Google.Protobuf;
using LiveKey = ActorEtcd.Host.Protos.Mvccpb.KeyValue;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>The tools' own plan of an undo, for the rig's running cluster. Nothing is written, and no upload happens while it waits.</summary>
internal sealed class UndoAttempt : ITimelineSource
{
    private readonly BackupRig _rig;
    private readonly List<string> _said = [];

    public UndoAttempt(BackupRig rig, string? timelineName) => (_rig, TimelineName, Progress) = (rig, timelineName, new RestoreProgress(_said.Add));

    public string? TimelineName { get; }

    public RestoreProgress Progress { get; }

    /// <summary>Its writes, each as <c>key=value</c> or as the key to delete; null if it refused.</summary>
    public string? Writes { get; private set; }

    /// <summary>The writes that lead from one state of the reference to another, in the form of <see cref="Writes"/>.</summary>
    public static string WritesBetween(TrueState live, TrueState past, string prefix)
    {
        var (now, then) = (KeysOf(live), KeysOf(past));
        return string.Join(' ', now.Keys.Union(then.Keys).Order(StringComparer.Ordinal)
            .Select(key => (Key: key, Now: now.GetValueOrDefault(key), Then: then.GetValueOrDefault(key)))
            .Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal) && pair is { Now: null or { Lease: 0 }, Then: null or { Lease: 0 } } && pair.Now?.Value != pair.Then?.Value)
            .Select(static pair => pair.Then is null ? pair.Key : $"{pair.Key}={pair.Then.Value.ToStringUtf8()}"));

        static Dictionary<string, LiveKey> KeysOf(TrueState state) => state.Keys.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static record => LiveKey.Parser.ParseFrom(Convert.FromBase64String(record))).ToDictionary(static kv => kv.Key.ToStringUtf8());
    }

    public async Task RunAsync(string prefix, RestoreTarget target)
    {
        var difference = new PrefixDifference(ByteString.CopyFromUtf8(prefix), keepsNew: false, static _ => { });
        var planner = new UndoPlanner(this, (timeline, to) => RestoreAttempt.ReplayAsync(_rig.Archive, timeline, to, Progress), ReadAsync, ByteString.CopyFromUtf8(prefix), target);
        try
        {
            await planner.PlanAsync(new TimelineOwner(_rig.ClusterId, StandbyMembers: null), difference, default);
            Writes = string.Join(' ', difference.Changes.Select(static change =>
                change.Value is { } value ? $"{change.Key.ToStringUtf8()}={ByteString.CopyFrom(value.Span).ToStringUtf8()}" : change.Key.ToStringUtf8()));
        }
        catch (Exception refusal) when (refusal is NotRestorableException or CtlException)
        {
            _said.Add(refusal.Message);
        }
    }

    public Task<BackupCatalog> ReadCatalogAsync() => BackupCatalog.ReadAsync(_rig.Archive, default);

    public Task<bool> PauseAsync(long start) => Task.FromResult(false);

    public bool Says(string text) => _said.Exists(line => line.Contains(text, StringComparison.Ordinal));

    public override string ToString() => $"{(Writes is null ? "refused" : $"writes [{Writes}]")} and said: {string.Join("; ", _said)}";

    private Task<RangeResponse> ReadAsync(RangeRequest request)
    {
        var view = _rig.Leader.Store.Applier.Publish(_rig.Leader.Position.Index, _rig.Leader.Position.Term).View;
        if (request.Revision > view.Revision || (request.Revision > 0 && request.Revision < view.CompactRevision))
        {
            throw new ClientRpcException(StatusCode.OutOfRange, (request.Revision > view.Revision ? EtcdErrors.FutureRev : EtcdErrors.Compacted).Message);
        }

        var found = view.Range(new ActorEtcd.Messages.RangeRequest { Key = request.Key.ToByteArray(), RangeEnd = request.RangeEnd.ToByteArray(), Revision = request.Revision });
        return Task.FromResult(new RangeResponse
        {
            Header = new ResponseHeader { Revision = view.Revision },
            Kvs = { found.Kvs.Select(static record => LiveKey.Parser.ParseFrom(record.Span)) },
        });
    }
}
