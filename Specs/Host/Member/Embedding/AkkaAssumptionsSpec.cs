using ActorEtcd.Host.Member.Embedding;
using Akka.Actor.Internal;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

public sealed class AkkaAssumptionsSpec
{
    [Fact]
    public void Later_patch_release_is_accepted()
        => Assert.Null(Record.Exception(() => AkkaAssumptions.Require(new(1, 5, 999), typeof(ActorSystemImpl))));

    [Theory]
    [InlineData("1.6.0", typeof(ActorSystemImpl), "protocols of 1.5")]
    [InlineData("2.5.0", typeof(ActorSystemImpl), "protocols of 1.5")]
    [InlineData("1.5.999", typeof(object), "constructor")]
    [InlineData("1.5.999", null, "constructor")]
    public void Release_that_differs_is_refused_with_the_cause(string version, Type? system, string cause)
    {
        var refusal = Assert.Throws<ConfigurationException>(() => AkkaAssumptions.Require(new(version), system));
        Assert.Contains(version, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }
}
