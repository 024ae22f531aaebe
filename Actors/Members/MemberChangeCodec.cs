using ActorEtcd.Wire;

namespace ActorEtcd.Members;

/// <summary>The wire form of <see cref="MemberChange"/>. Schema: <c>Specs/Schema/Protos/commands.proto</c>.</summary>
internal static class MemberChangeCodec
{
    private const int AddKind = 1;
    private const int PromoteKind = 2;
    private const int RemoveKind = 3;
    private const int UpdateKind = 4;

    public static byte[] Encode(MemberChange change)
    {
        var (kind, peerUrls, isLearner, learnersMax) = change switch
        {
            MemberChange.Add add => (AddKind, add.Member.PeerUrls, add.Member.IsLearner, add.LearnersMax),
            MemberChange.Promote => (PromoteKind, [], false, 0),
            MemberChange.Remove => (RemoveKind, [], false, 0),
            MemberChange.Update update => (UpdateKind, update.PeerUrls, false, 0),
        };
        var writer = new ProtoBuffer();
        writer.Int64(1, kind);
        writer.UInt64(2, change.Id.Value);
        writer.Strings(3, peerUrls);
        writer.Bool(4, isLearner);
        writer.Int64(5, learnersMax);
        return writer.Take();
    }

    /// <exception cref="MalformedMessageException">The bytes are no change of the member list.</exception>
    public static MemberChange Decode(ReadOnlyMemory<byte> bytes)
    {
        ProtoFields fields = bytes;
        var kind = fields.Int32(1);
        var id = new MemberId(fields.UInt64(2));
        var peerUrls = fields.Strings(3);
        var isLearner = fields.Bool(4);
        var learnersMax = fields.Int32(5);
        return kind switch
        {
            AddKind => new MemberChange.Add(
                new Member(id, string.Empty, peerUrls, ClientUrls: [], isLearner), learnersMax),
            PromoteKind => new MemberChange.Promote(id),
            RemoveKind => new MemberChange.Remove(id),
            UpdateKind => new MemberChange.Update(id, peerUrls),
            _ => throw new MalformedMessageException($"membership change kind {kind} is unknown") { IsUnknownCommand = kind > 0 },
        };
    }
}
