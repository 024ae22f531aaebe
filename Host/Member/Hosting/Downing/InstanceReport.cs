using System.Collections.Immutable;
using System.Globalization;

namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>An instance's response to a roll call. Writing it shows that the instance reaches the store.</summary>
/// <param name="Unreachable">The instances that its own failure detector suspects.</param>
internal sealed record InstanceReport(ImmutableHashSet<string> Unreachable)
{
    private const string UnreachableLine = "unreachable ";
    private const string PeerLine = "peer ";
    private const string LeaderLine = "leader";
    private const string AloneLine = "can-continue-alone";

    /// <summary>The members of the store that its node is connected to.</summary>
    public ImmutableHashSet<MemberId> Peers { get; init; } = [];

    /// <summary>Whether its node is the store's leader.</summary>
    public bool IsLeader { get; init; }

    /// <summary>Whether an arbiter lets its node serve without the other voter.</summary>
    public bool CanContinueAlone { get; init; }

    /// <summary>Ignores unknown lines, which a later release may add.</summary>
    public static InstanceReport Parse(string text)
    {
        var lines = text.Split('\n');
        return new InstanceReport([.. After(UnreachableLine)])
        {
            Peers = [.. After(PeerLine).Select(MemberOf)],
            IsLeader = lines.Contains(LeaderLine),
            CanContinueAlone = lines.Contains(AloneLine),
        };

        IEnumerable<string> After(string start) => lines
            .Where(line => line.StartsWith(start, StringComparison.Ordinal)).Select(line => line[start.Length..]);
    }

    public static MemberId MemberOf(string text)
        => ulong.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id) ? new(id) : default;

    public string ToText() => string.Join('\n', Unreachable.Select(static name => UnreachableLine + name)
        .Concat(Peers.Select(static peer => PeerLine + peer))
        .Concat(IsLeader ? [LeaderLine] : [])
        .Concat(CanContinueAlone ? [AloneLine] : []));
}
