using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Runtime;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>
/// What a further member takes from the folder of an existing one, so that later changes, such as a revocation list or
/// a backup, hold at every member.
/// </summary>
internal static class Inheritance
{
    private static readonly Dictionary<string, Heirs> HeirsByVariable = ServerFlags.All
        .Where(static flag => flag.IsInEnvironment)
        .ToDictionary(static flag => flag.EnvironmentVariable, static flag => flag.Heirs);

    // As prefixes, these also match copies such as peer-key.pem.bak.
    private static readonly string[] OwnFiles =
        ["etcd.conf", "server.pem", "server-key.", "peer.pem", "peer-key.", "standby.pem", "standby-key."];

    public static bool IsSharedFile(string path) => !StartsWithAny(Path.GetFileName(path), OwnFiles);

    /// <summary>A variable that sets no flag, such as a credential for S3, passes to every heir.</summary>
    public static bool Passes(string variable, Heirs heir)
        => HeirsByVariable.GetValueOrDefault(variable, Heirs.All).HasFlag(heir);

    /// <summary>The member's own lines of <paramref name="generated"/>, and then the model's shared ones.</summary>
    public static string Settings(
        PlannedMember member, string generated, PlannedMember model, string[] modelLines, bool isOtherCluster = false)
    {
        var heir = isOtherCluster ? Heirs.Standby : Heirs.NewMember;
        var own = generated.ReplaceLineEndings("\n").Split('\n').Where(Differs);
        var shared = modelLines.Where(line => !Differs(line)).Select(WithOwnAddress);
        return string.Join('\n', own.Append("").Concat(shared));

        bool Differs(string line) => IsGeneratedForOne(line) || !Passes(line.Split('=')[0].Trim(), heir);

        // Other URLs, such as the backup's, may really mean the model's host.
        string WithOwnAddress(string line) => StartsWithAny(line, "ETCD_LISTEN_")
            ? line.Replace(HostInUrl(model), HostInUrl(member), StringComparison.OrdinalIgnoreCase)
            : line;
    }

    /// <summary>
    /// The further names of the model's certificates. Those that its peer certificate has too are its host's own, and
    /// pass only to a replacement at the same address.
    /// </summary>
    public static (string[] Shared, string[] Own) Hosts(PlannedMember member, MemberFolder model)
    {
        var own = model.HostsOf("peer");
        return ([.. model.HostsOf("server").Except([model.Member.Host, .. own])], model.Member == member ? own : []);
    }

    private static bool IsGeneratedForOne(string line)
    {
        var isUneditedGates = line is "ETCD_FEATURE_GATES=\"\"" or "ETCD_FEATURE_GATES=\"SetMemberLocalAddr=true\"";
        var isCommentOnState = StartsWithAny(line, "# With \"existing\"");
        return isUneditedGates || isCommentOnState;
    }

    private static string HostInUrl(PlannedMember member) => $"//{new Uri(member.ClientUrl).Host}:";

    private static bool StartsWithAny(string text, params string[] prefixes)
        => prefixes.Any(prefix => text.TrimStart().StartsWith(prefix, StringComparison.Ordinal));
}
