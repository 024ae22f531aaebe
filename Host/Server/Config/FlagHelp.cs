using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The help text of the gateway, the gRPC proxy and the dashboard.</summary>
internal static class FlagHelp
{
    public static string Of(string command, string summary, string flags)
        => $"Usage: actor-etcd {command} [flags]\n\n{summary}\n\n{flags}".ReplaceLineEndings();

    public static string Sections(IEnumerable<FlagDefinition> flags) => string.Join('\n', flags
        .GroupBy(static flag => flag.Section)
        .Select(static section => $"{section.Key}:\n\n{List(section)}"));

    public static string List(IEnumerable<FlagDefinition> flags) => string.Concat(flags
        .Where(static flag => flag.Name.Length > 1)
        .Select(static flag => $"  --{flag.Name} '{flag.Default}'\n      {flag.Help}\n"));
}
