using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Text;

namespace ActorEtcd.Host.Tools.Ctl;

/// <summary>
/// Keys and values are bytes, but names, passwords and file names must be UTF-8. Replacing their invalid bytes would make different
/// passwords equal, or write another file than the one that was named.
/// </summary>
internal static class TextArguments
{
    /// <param name="command">The name of the top-level command.</param>
    /// <param name="arguments">Its positional arguments.</param>
    /// <exception cref="CtlException">An argument that must be text is not.</exception>
    public static void Check(string command, IReadOnlyList<string> arguments)
    {
        int count = command switch
        {
            "user" or "member" or "snapshot" or "import" => arguments.Count,
            "role" => 1,
            _ => 0,
        };
        if (!arguments.Take(count).All(LosslessUtf8.IsText))
        {
            throw CtlException.BadArguments("names, passwords and file names must be valid UTF-8");
        }
    }
}
