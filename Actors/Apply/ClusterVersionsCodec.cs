using ActorEtcd.Members;
using ActorEtcd.Wire;

namespace ActorEtcd.Apply;

/// <summary>
/// The wire form of <see cref="ClusterVersions"/>. It is empty if no version is known.
/// Schema: <c>Specs/Schema/Protos/state.proto</c>.
/// </summary>
internal static class ClusterVersionsCodec
{
    public static byte[] Encode(ClusterVersions versions)
    {
        var writer = new ProtoBuffer();
        writer.String(1, TextOf(versions.Settled));
        writer.Messages(2, versions.OfMembers, static (nested, reported) =>
        {
            nested.UInt64(1, reported.Key.Value);
            nested.String(2, TextOf(reported.Value));
        });
        writer.String(3, TextOf(versions.DowngradeTarget));
        return writer.Take();
    }

    public static ClusterVersions Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtoReader(bytes);
        var versions = ClusterVersions.Unknown;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: versions = versions with { Settled = VersionOf(reader.String()) }; break;
                case 2: versions = WithMember(versions, reader.Bytes()); break;
                case 3: versions = versions with { DowngradeTarget = VersionOf(reader.String()) }; break;
                default: reader.Skip(); break;
            }
        }

        return versions;
    }

    /// <summary>Parses a dotted version; null for an empty string.</summary>
    /// <exception cref="MalformedMessageException">The text is not a valid version.</exception>
    public static Version? VersionOf(string text)
    {
        if (text.Length == 0)
        {
            return null;
        }

        return Version.TryParse(text, out var version)
            ? ClusterVersions.MajorMinor(version)
            : throw new MalformedMessageException($"invalid version \"{text}\"");
    }

    private static string TextOf(Version? version) => version?.ToString(2) ?? string.Empty;

    private static ClusterVersions WithMember(ClusterVersions versions, ProtoFields fields)
    {
        var member = new MemberId(fields.UInt64(1));
        return VersionOf(fields.String(2)) is { } version ? versions.Told(member, version) : versions;
    }
}
