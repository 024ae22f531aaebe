using System.Collections.Immutable;
using System.Globalization;
using ActorEtcd.Host.Member.Hosting.Downing;

namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>An instance and its Akka cluster in the store. It has no lease, so a pause cannot end it.</summary>
/// <param name="Key">One for each address: an instance replaces the entry of its dead predecessor.</param>
/// <param name="Name">Differs after each restart.</param>
/// <param name="Seeds">Its seed nodes or its service. Instances that share one belong in the same cluster.</param>
internal sealed record InstanceEntry(string Key, string Name, ImmutableHashSet<string> Seeds, InstanceStage Stage)
{
    /// <summary>Where others can ask to join.</summary>
    public string Address { get; init; } = "";

    /// <summary>The names of its cluster's oldest members. They identify it, since Akka gives it no ID.</summary>
    public ImmutableHashSet<string> Oldest { get; init; } = [];

    /// <summary>How many members of its cluster are up and reachable.</summary>
    public int Size { get; init; }

    /// <summary>Its node in the store; none for a client or a learner.</summary>
    public MemberId Voter { get; init; }

    /// <summary>
    /// For a first seed node that cannot form a cluster yet, the steps since the others were last heard, including this
    /// one. Its successor continues from there.
    /// </summary>
    public int Waited { get; init; }

    /// <summary>The revision up to which it had read the entries. Its stage is at least as recent.</summary>
    public long Seen { get; init; }

    public long CreateRevision { get; init; }

    public long ModRevision { get; init; }

    /// <summary>Ignores unknown lines, which a later release may add.</summary>
    public static InstanceEntry Parse(string key, string text)
    {
        var fields = text.Split('\n').Select(static line => line.Split(' ', 2))
            .Where(static words => words.Length == 2).ToLookup(static words => words[0], static words => words[1]);
        var stage = Enum.TryParse<InstanceStage>(One("stage"), out var known) ? known : InstanceStage.Stopping;
        return new InstanceEntry(key, One("name"), [.. fields["seed"]], stage)
        {
            Address = One("address"),
            Oldest = [.. fields["oldest"]],
            Size = Number("size"),
            Waited = Number("waited"),
            Seen = long.TryParse(One("seen"), CultureInfo.InvariantCulture, out var seen) ? seen : 0,
            Voter = InstanceReport.MemberOf(One("voter")),
        };

        string One(string field) => fields[field].FirstOrDefault("");

        int Number(string field) => int.TryParse(One(field), CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    public string ToText() => string.Join('\n', (string[])
    [
        $"name {Name}",
        $"stage {Stage}",
        $"address {Address}",
        string.Create(CultureInfo.InvariantCulture, $"size {Size}"),
        string.Create(CultureInfo.InvariantCulture, $"waited {Waited}"),
        string.Create(CultureInfo.InvariantCulture, $"seen {Seen}"),
        $"voter {Voter}",
        .. Seeds.Select(static seed => $"seed {seed}"),
        .. Oldest.Select(static member => $"oldest {member}"),
    ]);
}
