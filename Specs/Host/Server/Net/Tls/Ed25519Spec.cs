using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

public sealed class Ed25519Spec(ITestOutputHelper output)
{
    [Fact]
    public void Signatures_on_Linux_need_no_library_beside_the_program()
        => Assert.Equal(Os.IsLinux, Ed25519Keys.Algorithm is OpenSslEd25519);

    /// <summary>Members of older releases use libsodium, and must accept the same tokens.</summary>
    [Fact]
    public void Signatures_of_random_keys_are_those_of_libsodium_and_fail_after_a_changed_bit()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var (sodium, chosen) = (new SodiumEd25519(), Ed25519Keys.Algorithm);
        for (var length = 1; length <= 100; length++)
        {
            var (secret, data) = (new byte[Ed25519Keys.Size], new byte[length]);
            random.NextBytes(secret);
            random.NextBytes(data);
            var (key, signature) = (sodium.PublicKeyOf(secret), sodium.Sign(secret, data));
            Assert.Equal(key, chosen.PublicKeyOf(secret));
            Assert.Equal(signature, chosen.Sign(secret, data));
            Assert.True(chosen.Verify(key, data, signature) && sodium.Verify(key, data, signature));

            var changed = new[] { key, data, signature }[length % 3];
            changed[random.Next(changed.Length)] ^= (byte)(1 << random.Next(8));
            Assert.False(chosen.Verify(key, data, signature) || sodium.Verify(key, data, signature));
        }
    }
}
