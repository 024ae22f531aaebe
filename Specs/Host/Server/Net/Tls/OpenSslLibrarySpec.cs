using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

public sealed class OpenSslLibrarySpec
{
    [Theory]
    [InlineData("10.0.12", null, "libssl.so.3")]
    [InlineData("10.0.12", null, "libssl.so.1.1")]
    [InlineData("10.0.12", "81.3", "libssl.so.81.3")]
    [InlineData("10.0.15", null, "libssl.so.4")]
    [InlineData("11.0.0", "", "libssl.so.4")]
    public void Library_that_the_runtime_finds_is_not_missing(string runtime, string? chosen, string installed)
        => Assert.Null(OpenSslLibrary.WhyMissing(Version.Parse(runtime), chosen, name => name == installed));

    [Theory]
    [InlineData("10.0.12", "libssl.so.4", "(libssl.so.3) beside it, or use .NET 10.0.15 or later")]
    [InlineData("10.0.16", "libssl.so.5", "install OpenSSL 3 (libssl.so.3)")]
    public void Library_that_the_runtime_does_not_find_gets_a_remedy(string runtime, string installed, string remedy)
    {
        var reason = OpenSslLibrary.WhyMissing(Version.Parse(runtime), chosen: null, name => name == installed);

        Assert.EndsWith(remedy, reason, StringComparison.Ordinal);
    }

    [LinuxFact("OpenSSL")]
    public void Library_of_this_machine_has_the_hooks_and_Ed25519()
    {
        Assert.Null(OpenSslLibrary.WhyMissing());
        Assert.True(OpenSslHandshake.IsAvailable);
        Assert.NotNull(OpenSslEd25519.TryLoad());
    }
}
