using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Tools.Recovery;

internal enum Purpose
{
    /// <summary>The new cluster keeps all settings and claims nothing about the old one.</summary>
    Undeclared,
    Replacement,
    Copy,
}

/// <summary>Finds out whether the new cluster replaces its source or copies it.</summary>
internal static class PurposeChoice
{
    public const string Warning = "the new cluster has no peer address of the old one, and neither --replacement nor "
        + "--copy was given. As a copy, it must not keep the original's backup URL or arbiter. As a replacement, it "
        + "does not shut out an old pair, and its next recovery may need a choice";

    /// <summary>Single members have these on any machine.</summary>
    private static readonly string[] DefaultAddresses = ["localhost:2380", "0.0.0.0:2380"];

    public static Purpose Of(UtlArguments arguments, MemberTable[] old, MemberTable next)
        => arguments.Flags.Switch("copy") ? Purpose.Copy
            : arguments.Flags.Switch("replacement") || TakesAddress(old, next) ? Purpose.Replacement
            : Purpose.Undeclared;

    public static bool TakesAddress(MemberTable[] old, MemberTable next)
        => old.SelectMany(AddressesOf).Intersect(AddressesOf(next), StringComparer.OrdinalIgnoreCase).Any();

    public static async Task<Purpose> AskAsync(CtlConsole console)
    {
        const string Question = "Does the new cluster replace its source, or is it a copy? [replacement/copy]";
        var isPerson = console.InputIsTerminal();
        while (true)
        {
            switch (await console.AskAsync(Question))
            {
                case "REPLACEMENT" or "REPLACE":
                    return Purpose.Replacement;
                case "COPY":
                    return Purpose.Copy;

                // A script may answer only the confirmation, or pipe in the output of "yes".
                case null or "YES" or "Y" when !isPerson:
                    return Purpose.Undeclared;
                case not null when isPerson:
                    console.Error.WriteLine("Type replacement or copy. Only a replacement shuts out an old pair.");
                    break;
                default:
                    throw new CtlException(CtlExit.Error, "nothing was written; give --replacement or --copy");
            }
        }
    }

    private static IEnumerable<string> AddressesOf(MemberTable table) => table.Members.Values
        .SelectMany(static member => member.PeerUrls)
        .Select(static url => url.Split("://")[^1].TrimEnd('/'))
        .Except(DefaultAddresses);
}
