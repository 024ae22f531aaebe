using System.Text;
using System.Text.Json;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Fuzzing.Targets;
using ActorEtcd.Specs.Support;
using ActorEtcd.Wire;
using Xunit;
using static ActorEtcd.Specs.Host.Fuzzing.Targets.PeerFrameTarget;

namespace ActorEtcd.Specs.Host.Fuzzing;

/// <summary>Inputs that once violated a fuzz target's oracle.</summary>
public sealed class FuzzFindingsSpec
{
    [Fact]
    public void Peer_frame_with_a_repeated_field_cannot_pass_the_allow_list()
    {
        byte[] other = Payload(1, [7]);
        byte[] allowed = Envelope(Payload(2101, [1]));
        byte[] frame = Field(1, Field(2, allowed));
        byte[][] repeated =
        [
            [.. frame, .. Field(1, Field(2, Envelope(other)))],
            [.. frame, .. AssociationFrames.Heartbeat],
            Field(1, [.. Field(2, allowed), .. Field(2, Envelope(other))]),
            Field(1, Field(2, [.. allowed, .. Field(2, other)])),
            Field(1, Field(2, Field(1, [.. Field(1, [.. "a://b/user/etcd/raft"u8]), .. Field(1, [.. "a://b/system"u8])]))),
            Field(1, Field(2, Envelope(Payload(6, [.. Field(1, Payload(5, [1])), .. Field(1, other)])))),
        ];

        Assert.True(PeerProtocol.Admits(PeerEnvelope.Read(frame)));
        Assert.All(repeated, static bytes => Assert.Throws<MalformedMessageException>(() => PeerEnvelope.Read(bytes)));
    }

    [Fact]
    public void Header_block_with_a_table_size_update_after_a_field_is_refused()
        => Assert.Throws<Http2Exception>(static () => new HpackDecoder().Decode([0x82, 0x20], receiver: null));

    [Fact]
    public void Checkpoint_state_with_an_empty_auth_state_reads_like_one_without()
    {
        byte[] state = [.. ReplicatedStateCodec.Encode(AppliedStore.EmptyState), .. Field(5, [])];

        Assert.Equal(AuthState.Initial.Revision, ReplicatedStateCodec.Decode(state).Auth.Revision);
    }

    [Fact]
    public void Checkpoint_state_with_a_member_twice_is_malformed()
    {
        byte[] state = ReplicatedStateCodec.Encode(AppliedStore.EmptyState);
        byte[] twice = [.. state, .. state];

        Assert.Throws<MalformedMessageException>(() => ReplicatedStateCodec.Decode(twice));
    }

    [Theory]
    [InlineData("""[null]""")]
    [InlineData("""[{"id":1,"peerURLs":[null]}]""")]
    [InlineData("""[{"id":1,"clientURLs":[null]}]""")]
    [InlineData("""[{"id":1,"name":"a"},{"id":1,"name":"b"}]""")]
    public void Member_list_with_a_null_or_a_member_twice_is_invalid_json(string json)
        => Assert.Throws<JsonException>(() => MembersJson.Read(Encoding.UTF8.GetBytes(json)));

    [Fact]
    public void Database_with_a_member_twice_is_corrupt()
    {
        using var directory = new TempDir();
        string path = Path.Combine(directory.Path, "db");
        byte[] member = [.. """{"id":1}"""u8];
        BboltBucket members = new(EtcdSchema.Members, [new("1"u8.ToArray(), member), new("2"u8.ToArray(), member)]);
        File.WriteAllBytes(path, BboltWriter.Plan([members]).Blocks().SelectMany(static block => block.ToArray()).ToArray());

        Assert.Throws<BboltCorruptedException>(() => EtcdDatabase.Open(path));
    }
}
