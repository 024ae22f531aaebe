namespace ActorEtcd.Host.Server.Api.Grpc.Wire;

/// <summary>etcd: <c>ResponseHeader</c>.</summary>
internal readonly record struct ResponseHeaderFields(
    ulong ClusterId, ulong MemberId, long Revision, ulong RaftTerm, ulong LeaderId = 0)
{
    /// <summary>The header of a transaction's nested responses, which holds only the revision.</summary>
    public static ResponseHeaderFields OfRevision(long revision) => new(0, 0, revision, 0);

    internal int ComputeSize() =>
        WireSize.Field(ClusterId) + WireSize.Field(MemberId) + WireSize.Field(Revision) + WireSize.Field(RaftTerm)
        + WireSize.Field(LeaderId);

    internal void WriteTo(ref WireWriter writer)
    {
        writer.WriteField(1, ClusterId);
        writer.WriteField(2, MemberId);
        writer.WriteField(3, Revision);
        writer.WriteField(4, RaftTerm);
        writer.WriteField(5, LeaderId);
    }
}
