using ActorEtcd.Client;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc.Wire;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>Fills the header that every response has.</summary>
internal sealed class ResponseHeaders(EtcdNode node)
{
    private readonly ulong _member = node.Settings.Raft.Id.Value;

    // What etcd 3.8 adds is left out only for those who ask for an older version than the default.
    private readonly bool _isCurrent = node.Settings.ServerVersion >= new Version(3, 7);

    private ulong Leader => _isCurrent ? node.Status.Leader.Value : 0;

    public ResponseHeaderFields At(long revision)
        => new(node.ReportedClusterId, _member, revision, (ulong)node.ReportedTerm, Leader);

    public ResponseHeader Message(long revision) => new()
    {
        ClusterId = node.ReportedClusterId,
        MemberId = _member,
        Revision = revision,
        RaftTerm = (ulong)node.ReportedTerm,
        LeaderId = Leader,
    };

    /// <summary>A header with the current revision.</summary>
    public ResponseHeader Message() => Message(node.View.Revision);

    /// <summary>For the maintenance responses that have no header before etcd 3.8.</summary>
    public ResponseHeader? OptionalMessage(long revision) => _isCurrent ? Message(revision) : null;
}
