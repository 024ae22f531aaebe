using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>The values of <c>--san</c>: <c>HOST</c> for all members, or <c>MEMBER=HOST</c> for one.</summary>
internal sealed class FurtherNames(IEnumerable<string> values)
{
    private readonly ILookup<string, string> _hosts = values
        .Select(static value => value.Split('=', 2))
        .ToLookup(static parts => parts.Length > 1 ? parts[0] : "", static parts => Parse(parts[^1]));

    public static FurtherNames None { get; } = new([]);

    public IEnumerable<string> Shared => _hosts[""];

    /// <summary>Peers check the address that a member connects from, so its own names count for them too.</summary>
    public IEnumerable<string> Of(Holder holder, string kind) => (holder.IsMember, kind) switch
    {
        (true, "server") => Shared.Concat(_hosts[holder.Name]),
        (true, "peer") => _hosts[holder.Name],
        _ => [],
    };

    public void CheckMembers(IEnumerable<string> members)
    {
        if (_hosts.Select(static group => group.Key).Except(members.Append("")).FirstOrDefault() is { } unknown)
        {
            throw new ConfigException($"--san names \"{unknown}\", but this command writes no member of that name");
        }
    }

    private static string Parse(string host)
    {
        try
        {
            var isWildcard = host.StartsWith("*.", StringComparison.Ordinal);
            return isWildcard ? $"*.{HostName.Normalize(host[2..])}" : HostName.Normalize(host);
        }
        catch (FormatException wrong)
        {
            throw new ConfigException($"invalid --san \"{host}\": leave out any scheme and port, and {wrong.Message}");
        }
    }
}
