namespace ActorEtcd.Specs.Actors.Lease;

/// <summary>
/// Clients that share some leases. Each renews its own in turn, waits for every response, and sleeps between rounds.
/// Times are in milliseconds.
/// </summary>
internal sealed record RenewalPattern(int Leases, int Clients, int TtlSeconds, int Sleep, int CommitTime)
{
    public const int Rounds = 3;
    public const int RoundTrip = 1;

    /// <summary>The leases have this many consecutive TTLs.</summary>
    public int Ttls { get; init; } = 1;

    /// <summary>The time between the starts of two clients.</summary>
    public int Stagger { get; init; }

    public int HangsAt { get; init; }

    public int HangsFor { get; init; }

    public static RenewalPattern Generate(Random random)
    {
        var (leases, ttl) = (Pick(1, 2, 10, 50, 300, 1000), Pick(2, 3, 5, 10, 20, 60));
        var clients = Math.Min(leases, Pick(1, 1, 4, leases));
        var sleep = ttl * Pick(333, 500, 900, random.Next(100, 900), random.Next(500, 900));
        return new(leases, clients, ttl, sleep, CommitTime: Pick(1, 10, 50, 300, 3000))
        {
            Ttls = Pick(1, 1, ttl),
            Stagger = Pick(0, sleep / clients),
            HangsAt = random.Next(2 * sleep),
            HangsFor = Pick(0, 0, random.Next(2000 * ttl)),
        };

        int Pick(params int[] values) => values[random.Next(values.Length)];
    }

    public int TtlOf(int lease) => TtlSeconds + (lease % Ttls);

    /// <summary>On etcd a renewal takes a round trip, and a lease lives if each renewal comes within its TTL.</summary>
    public bool IsKeptByEtcd(int lease)
        => Sleep + (RoundTrip * (((Leases - 1 - (lease % Clients)) / Clients) + 1)) < 1000 * TtlOf(lease);
}
