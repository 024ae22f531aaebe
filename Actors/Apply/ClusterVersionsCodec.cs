using System.Collections.Immutable;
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
        var settled = TextOf(versions.Settled);
        var target = TextOf(versions.DowngradeTarget);
        var size = ProtoSize.String(1, settled)
            + versions.OfMembers.Sum(static reported => ProtoSize.Message(2, Size(reported.Key, reported.Value)))
            + ProtoSize.String(3, target);
        var bytes = new byte[size];
        var writer = new ProtoWriter(bytes);
        writer.String(1, settled);
        foreach (var (member, version) in versions.OfMembers)
        {
            writer.MessageHeader(2, Size(member, version));
            writer.UInt64(1, member.Value);
            writer.String(2, TextOf(version));
        }

        writer.String(3, target);
        return bytes;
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

    private static int Size(MemberId member, Version version)
        => ProtoSize.UInt64(1, member.Value) + ProtoSize.String(2, TextOf(version));

    private static ClusterVersions WithMember(ClusterVersions versions, ReadOnlyMemory<byte> bytes)
    {
        var reader = new ProtoReader(bytes);
        ulong member = 0;
        Version? version = null;
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: member = reader.UInt64(); break;
                case 2: version = VersionOf(reader.String()); break;
                default: reader.Skip(); break;
            }
        }

        return version is null ? versions : versions.Told(new MemberId(member), version);
    }
}
