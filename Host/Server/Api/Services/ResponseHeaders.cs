using ActorEtcd.Client;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Grpc.Wire;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>Fills the header that every response has.</summary>
internal sealed class ResponseHeaders(EtcdNode node)
{
    private readonly ulong _member = node.Settings.Raft.Id.Value;

    public ResponseHeaderFields At(long revision)
        => new(node.ReportedClusterId, _member, revision, (ulong)node.ReportedTerm);

    public ResponseHeader Message(long revision) => new()
    {
        ClusterId = node.ReportedClusterId,
        MemberId = _member,
        Revision = revision,
        RaftTerm = (ulong)node.ReportedTerm,
    };

    /// <summary>A header with the current revision.</summary>
    public ResponseHeader Message() => Message(node.View.Revision);
}
