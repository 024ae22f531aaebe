using System.Globalization;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The feature levels that one side of a peer connection publishes in the handshake.</summary>
internal readonly record struct HandshakeLevels(int Supported, int InUse)
{
    /// <summary>The levels of release 0.1.0, which publishes none.</summary>
    public static readonly HandshakeLevels Base = new(FeatureTable.BaseLevel, FeatureTable.BaseLevel);

    public static string OwnRelease { get; } = typeof(HandshakeLevels).Assembly.GetName().Version!.ToString(3);

    /// <summary>A peer that is too old sends no release, so its level must tell.</summary>
    private string OldRelease => Supported switch
    {
        1 => "0.1.0",
        2 => "0.2.0",
        3 or 4 => "0.3.0 or 0.4.0",
        _ => "0.5.0 or 0.6.0",
    };

    public static HandshakeLevels Of(FeatureLevels levels) => new(levels.Table.Supported, levels.InUse);

    /// <summary>Reads the text of an accepting handshake response. Later releases may append words.</summary>
    /// <exception cref="IOException">The text does not begin with two levels.</exception>
    public static HandshakeLevels Parse(string text) => text.Split(' ') switch
    {
        [""] => Base,
        [var first, var second, ..] when byte.TryParse(first, CultureInfo.InvariantCulture, out var supported)
            && byte.TryParse(second, CultureInfo.InvariantCulture, out var inUse) => new(supported, inUse),
        _ => throw new IOException("invalid feature levels in the handshake response"),
    };

    /// <summary>How the text of an accepting handshake response begins.</summary>
    public string ToText() => string.Create(CultureInfo.InvariantCulture, $"{Supported} {InUse}");

    /// <summary>Checks a peer's levels against the local ones, and durably adopts its level in use if that is higher.</summary>
    /// <returns>Why the connection must be refused, or null.</returns>
    public string? Negotiate(FeatureLevels local, MemberId self, MemberId peer)
    {
        if (Supported < local.Table.Floor)
        {
            return PeerProblems.OldRelease(peer, OldRelease, OwnRelease).Line;
        }

        var level = Math.Max(InUse, local.InUse);
        var (older, supported) = Supported < local.Table.Supported ? (peer, Supported) : (self, local.Table.Supported);
        if (supported < level)
        {
            return PeerProblems.OldPeer(level, older, supported).Line;
        }

        try
        {
            local.Raise(level);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"member {self} cannot record feature level {level}: {failure.Message}";
        }
    }
}
