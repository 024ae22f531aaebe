using ActorEtcd.Messages;
using ActorEtcd.Raft;
using ActorEtcd.Specs.Actors.Raft;
using Xunit;
using Proto = ActorEtcd.Persistence.Protos;

namespace ActorEtcd.Specs.Host.Actors.Raft;

/// <summary>When the leader appends a command whose permission was checked at an earlier index.</summary>
public sealed class ConditionalCommandSpec
{
    private static readonly LeaseGrantRequest Grant = new(new LeaseId(7), 60);

    private readonly CoreMember _leader = new CoreMember().LeadOpenly();

    private long LastIndex => _leader.State.Log.LastIndex;

    [Fact]
    public void Command_behind_other_writes_is_unwrapped()
    {
        RaftCommand[] others =
        [
            new PutRequest(new byte[1], new byte[1]), Grant, new AuthRequest.Authenticate("u", "t"),
            new V2Request(V2Request.Put, "/1/k"), new V2Request(V2Request.Sync, "/"),
            new LeaseRevokeRequest(Grant.Id), new LeaseCheckpointRequest([new(Grant.Id, 1)]),
        ];
        var index = LastIndex;
        Assert.All(others, other => Assert.Equal(Grant, Append(CommandCodec.Encode(1, other), Wrap(Grant, index))));
    }

    [Fact]
    public void Command_behind_an_uncommitted_change_of_users_has_no_effect()
    {
        RaftCommand[] changes =
        [
            new AuthRequest.Enable(), new AuthRequest.UserChangePassword("u", "h"), new AuthRequest.RoleDelete("r"),
            new V2Request(V2Request.Put, "/2/enabled"), new V2Request(V2Request.Delete, "/1/../2/users/u"),
            new AlarmRequest(AlarmAction.Activate, CoreMember.Me, AlarmType.NoSpace),
        ];
        Assert.All(changes, change =>
        {
            var index = LastIndex;
            Append(CommandCodec.Encode(1, change));
            Assert.IsType<AuthRequest.Status>(Append(Wrap(Grant, index)));
            Assert.Equal(Grant, Append(Wrap(Grant, index + 1)));
            Assert.IsType<AuthRequest.Status>(Append(Wrap(change, LastIndex), Wrap(Grant, LastIndex)));
        });
    }

    [Fact]
    public void Command_that_was_checked_before_the_leaders_term_has_no_effect()
    {
        var member = new CoreMember().Receive(CoreMember.Append(1, 0, 0, 1, CoreMember.Entry(1, 1))).Flush();
        var log = member.LeadOpenly().Do((s, fx) => RaftCore.Propose(s, [Wrap(Grant, 1)], fx)).State.Log;
        Assert.IsType<AuthRequest.Status>(CommandCodec.Decode(log[log.LastIndex].Data).Command);
    }

    [Fact]
    public void Wrapped_command_follows_the_schema()
    {
        var bytes = Wrap(Grant, 5);
        var prefix = Proto.ConditionalPrefix.Parser.ParseFrom(bytes);
        Assert.Equal((5, 7), (prefix.Index, prefix.Command.LeaseGrant.ID));
        Assert.NotNull(Proto.Command.Parser.ParseFrom(bytes).AuthStatus);
    }

    [Theory]
    [InlineData("")]
    [InlineData("A20600")]
    [InlineData("C23E002200")]
    [InlineData("A206000801")]
    public void Payload_that_is_not_a_header_and_a_known_command_counts_as_a_change_of_users(string hex)
    {
        var changedAt = 0L;
        ConditionalCommand.Resolve(Convert.FromHexString(hex), index: 9, ref changedAt);
        Assert.Equal(9, changedAt);
    }

    private static byte[] Wrap(RaftCommand command, long index)
        => ConditionalCommand.Wrap(CommandCodec.Encode(2, command), index);

    private RaftCommand Append(params ReadOnlyMemory<byte>[] payloads)
    {
        _leader.Do((s, fx) => RaftCore.Propose(s, [.. payloads], fx));
        return CommandCodec.Decode(_leader.State.Log[LastIndex].Data).Command;
    }
}
