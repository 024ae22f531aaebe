namespace ActorEtcd.Specs.Support;

/// <summary>What a <see cref="TcpProxy"/> does with a new connection.</summary>
public enum TcpProxyMode
{
    Forward,

    /// <summary>Keeps it open, and never forwards it.</summary>
    Hang,

    /// <summary>Closes it at once.</summary>
    Refuse,
}
