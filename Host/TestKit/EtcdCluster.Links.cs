namespace ActorEtcd.TestKit;

/// <summary>
/// Faults of the links between instances: among the members, from client-only instances to the members, and with
/// <see cref="EtcdClusterOptions.IncludeRemoting"/> those of the application's own remoting.
/// </summary>
public sealed partial class EtcdCluster
{
    /// <summary>
    /// Partitions these members from the others; they stay connected to each other. With no arguments, isolates every member.
    /// </summary>
    public void Partition(params EtcdMember[] side) => Change(side, static link => link with { IsCut = true });

    /// <summary>Blocks the link between two instances in both directions. Both still reach all others.</summary>
    public void Cut(EtcdMember one, EtcdMember other)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(one.Id, other.Id, nameof(other));
        _links.Change(one.Id, other.Id, static link => link with { IsCut = true });
        _links.Change(other.Id, one.Id, static link => link with { IsCut = true });
    }

    /// <summary>Blocks traffic from these members to the others. The reverse direction works until the connections time out.</summary>
    public void Mute(params EtcdMember[] side) => Change(side, static link => link with { IsCut = true }, isHeard: false);

    /// <summary>Blocks traffic from the others to these members. The reverse direction works until the connections time out.</summary>
    public void Deafen(params EtcdMember[] side) => Change(side, static link => link with { IsCut = true }, isSaid: false);

    /// <summary>
    /// Undoes <see cref="Partition"/>, <see cref="Cut"/>, <see cref="Mute"/> and <see cref="Deafen"/> for these
    /// members, or for all if none is given. Delay, throttling and loss remain.
    /// </summary>
    public void Reconnect(params EtcdMember[] side) => Change(side, static link => link with { IsCut = false });

    /// <summary>Adds latency in both directions between these members and the others, or on all links if none is given.</summary>
    public void Delay(TimeSpan delay, params EtcdMember[] side)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        Change(side, link => link with { Delay = delay });
    }

    /// <summary>Limits the bandwidth in each direction between these members and the others, or on all links if none is given.</summary>
    public void Throttle(long bytesPerSecond, params EtcdMember[] side)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bytesPerSecond);
        Change(side, link => link with { BytesPerSecond = bytesPerSecond });
    }

    /// <summary>
    /// Drops messages with a probability from 0 to 1 between these members and the others, or on all links if none is given.
    /// </summary>
    public void Lose(double probability, params EtcdMember[] side)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(probability);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(probability, 1);
        Change(side, link => link with { Loss = probability });
    }

    /// <summary>
    /// Closes the connections between these members and the others, or all if none is given. Messages in flight are lost, and the
    /// members reconnect.
    /// </summary>
    public void BreakConnections(params EtcdMember[] side)
    {
        foreach (var (from, to) in LinksOf(side, isSaid: true, isHeard: false))
        {
            _links.Disconnect(from, to);
        }
    }

    /// <summary>Ends all faults and pauses. Killed members stay down.</summary>
    public void Heal()
    {
        _links.Heal();
        _withoutArbiter.Clear();
        foreach (var member in Instances)
        {
            member.HealDisk();
            member.Faults.Heal();
            member.Resume();
        }
    }

    private void Change(EtcdMember[] side, Func<MemberLink, MemberLink> change, bool isSaid = true, bool isHeard = true)
    {
        foreach (var (from, to) in LinksOf(side, isSaid, isHeard))
        {
            _links.Change(from, to, change);
        }
    }

    /// <summary>The outgoing or incoming links of a set of members; all links for an empty set.</summary>
    private IEnumerable<(MemberId From, MemberId To)> LinksOf(EtcdMember[] side, bool isSaid, bool isHeard) =>
        from one in Instances
        from other in Instances
        where one != other
        let isOut = side.Contains(one) && !side.Contains(other)
        let isIn = !side.Contains(one) && side.Contains(other)
        where side.Length == 0 || (isOut && isSaid) || (isIn && isHeard)
        select (one.Id, other.Id);
}
