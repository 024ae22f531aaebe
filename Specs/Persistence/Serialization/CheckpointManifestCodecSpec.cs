using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Serialization;

public sealed class CheckpointManifestCodecSpec
{
    [Fact]
    public void Unknown_fields_at_every_depth_are_skipped() => Assert.Single(
        CheckpointManifestCodec.Decode(Convert.FromHexString("78011A0278012206780122027801")).Store.Segments);

    [Theory]
    [InlineData("1A00", "incomplete")]
    [InlineData("2200", "incomplete")]
    [InlineData("1A0022000A00", "field 1 has wire type Bytes")]
    [InlineData("1A0022002801", "field 5 has wire type Varint")]
    [InlineData("1A050D010000002200", "field 1 has wire type Fixed32")]
    [InlineData("1A0022022001", "field 4 has wire type Varint")]
    [InlineData("1A00220422022200", "field 4 has wire type Bytes")]
    [InlineData("1A0022FFFFFFFF07", "claims 2147483647 bytes")]
    [InlineData("1A0022023001", "staged segments")]
    [InlineData("1A0022082206208080808008", "segment length")]
    [InlineData("1A0022082206288080808010", "segment checksum")]
    public void Malformed_manifest_is_refused(string hex, string reason)
    {
        var bytes = Convert.FromHexString(hex);
        var error = Assert.Throws<MalformedMessageException>(() => CheckpointManifestCodec.Decode(bytes));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }
}
