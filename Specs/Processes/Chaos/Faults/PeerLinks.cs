using System.Collections.Concurrent;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos.Faults;

/// <summary>
/// The network between the members: a <see cref="TcpProxy"/> in front of each, and a link for each direction of each pair. The
/// operating system identifies the dialer, so links with TLS work too.
/// </summary>
internal sealed class PeerLinks : IDisposable
{
    private readonly ConcurrentDictionary<(string From, string To), TcpLink> _links = new();
    private readonly ConcurrentDictionary<string, TcpProxy> _proxies = new();
    private volatile int _bytesPerSecond;

    /// <summary>The current members.</summary>
    public Func<IReadOnlyList<MemberProcess>> Members { get; set; } = static () => [];

    /// <summary>Opens the port by which the others reach the member that listens on the target port.</summary>
    public void Listen(string member, int port, int target) => _proxies[member] = new TcpProxy(
        target, port, source => !RefusesAll(member) && Dialer(source) is { } from
            ? new TcpRoute(from, Between(from, member), Between(member, from))
            : null);

    public void Forget(string member)
    {
        if (_proxies.TryRemove(member, out TcpProxy? proxy))
        {
            proxy.Dispose();
        }

        Reset((from, _) => from == member);
    }

    public TcpLink Between(string from, string to) =>
        _links.GetOrAdd((from, to), _ => new TcpLink { BytesPerSecond = _bytesPerSecond });

    /// <summary>Limits the bandwidth of all links, including those of members that join later.</summary>
    public void Throttle(int bytesPerSecond)
    {
        _bytesPerSecond = bytesPerSecond;
        foreach (TcpLink link in _links.Values)
        {
            link.BytesPerSecond = bytesPerSecond;
        }
    }

    /// <summary>Resets the connections of the chosen pairs; they may be dialed again.</summary>
    public void Reset(Func<string, string, bool> chosen)
    {
        foreach ((string to, TcpProxy proxy) in _proxies)
        {
            proxy.Reset(from => chosen(from, to));
        }
    }

    public void HealAll()
    {
        _bytesPerSecond = 0;
        foreach (TcpLink link in _links.Values)
        {
            link.Heal();
        }
    }

    public void Dispose()
    {
        foreach (TcpProxy proxy in _proxies.Values)
        {
            proxy.Dispose();
        }
    }

    /// <summary>Peers dial a dead member many times a second, and finding each dialer takes milliseconds.</summary>
    private bool RefusesAll(string member) => _links.Values.All(static link => link.Open.IsCompleted)
        && !Members().Any(one => one is { IsRunning: true } && one.Settings.Name == member);

    /// <summary>The member that connected from the port; null if it has exited.</summary>
    private string? Dialer(int port)
    {
        try
        {
            return SocketOwner.Of(port, Members().Where(one => one.IsRunning).Select(one => (one.Settings.Name, one.ProcessId)));
        }
        catch (Exception exited) when (exited is ServerExitedException or InvalidOperationException)
        {
            return null;
        }
    }
}
