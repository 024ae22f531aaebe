using ActorEtcd.Host.Client.EtcdClient;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>The etcdctl version whose output is emulated. Commands and flags of all versions are always available.</summary>
internal sealed record CtlVersion(string Text, int Minor)
{
    /// <summary>Matches the version that the server reports by default.</summary>
    public const string Default = "3.7.0";

    public string Api => $"3.{Minor}";

    /// <summary>Whether output includes storage version, sizes, downgrade info and hash revision, and omits revision 0.</summary>
    public bool ShowsStorageFields => Minor >= 6;

    /// <summary>Whether <c>--hex</c> applies to IDs in JSON: for <c>member list</c> since 3.5, for membership changes since 3.7.</summary>
    public bool UsesHexIds(bool isList) => Minor >= (isList ? 5 : 7);

    /// <summary>Whether <c>--insecure-skip-tls-verify</c> implies TLS for endpoints without a scheme.</summary>
    public bool SkipVerifyImpliesTls => Minor >= 6;

    /// <summary>Whether the fields of a status have the term twice, as well as in their header.</summary>
    public bool RepeatsTerm => Minor < 6;

    /// <summary>Tables are drawn with box characters.</summary>
    public bool DrawsBoxes => Minor >= 7;

    /// <exception cref="CtlException">The text is not a 3.x version.</exception>
    public static CtlVersion Parse(string text)
    {
        return Version.TryParse(text, out var version) && version.Major == 3
            ? new CtlVersion(text, Math.Clamp(version.Minor, 4, 7))
            : throw CtlException.BadArguments($"invalid version \"{text}\": expected one such as 3.5.13");
    }
}
