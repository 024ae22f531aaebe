using System.Net;
using System.Runtime.CompilerServices;
using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Observability.Metrics;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>
/// Bounds what the clients of a member consume together. There are three defences, in this order: a connection beyond its
/// <see cref="FairShare"/> is slowed down or refused, a client that keeps the member waiting runs into <see cref="ClientDeadlines"/>, and
/// the heaviest connection is closed if the buffers exceed their limit nevertheless.
/// </summary>
internal sealed class ClientBudgets
{
    /// <summary>How many times a request's size is charged while it is served.</summary>
    public const int RequestCopies = 3;

    public const string Silent = "the client does not acknowledge packets";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<ClientAccount> _accounts = [];
    private readonly Dictionary<IPAddress, Tally> _addresses = [];
    private readonly ITimer _timer;
    private bool _isTimerSet;

    public ClientBudgets(ClientLimits limits, MetricRegistry registry, ILogger logger, TimeProvider time)
    {
        Limits = limits;
        Redials = new RedialPace(time);
        Report = new BudgetReport(limits, Used, registry, logger, time);
        _timer = time.CreateTimer(static budgets => ((ClientBudgets)budgets!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public ClientLimits Limits { get; }

    public Tally Used { get; } = new();

    /// <inheritdoc cref="ClientLimits.BuffersBeside"/>
    public long BufferedBytesMax => Limits.BuffersBeside(Used);

    public ConditionalWeakTable<AuthUser, Tally> Users { get; } = [];

    public BudgetReport Report { get; }

    public RedialPace Redials { get; }

    /// <summary>Called each second for a client that <see cref="ClientLink.IsSilent"/>.</summary>
    public Action<IPEndPoint>? OnSilent { get; init; }

    /// <summary>Whether memory is scarce that is held for clients, but not charged here.</summary>
    public Func<bool>? IsHeapScarce { get; init; }

    /// <summary>Opens an account for a new connection; null if the connection is refused.</summary>
    public ClientAccount? TryOpen(EndPoint? remote)
    {
        lock (_gate)
        {
            IPAddress key = AddressOf(remote);
            Tally address = _addresses.GetValueOrDefault(key) ?? new Tally();
            var account = new ClientAccount(this, remote, address);
            if (!account.TryAdmit(ClientResource.Connections, 1))
            {
                return null;
            }

            _addresses[key] = address;
            _accounts.Add(account);
            if (!_isTimerSet)
            {
                ScheduleCheckLocked();
            }

            return account;
        }
    }

    /// <summary>Called by an account that has released everything.</summary>
    public void Forget(ClientAccount account)
    {
        lock (_gate)
        {
            _accounts.Remove(account);
            IPAddress key = AddressOf(account.Remote);
            if (_addresses.TryGetValue(key, out Tally? address) && address[ClientResource.Connections] == 0)
            {
                _addresses.Remove(key);
            }
        }
    }

    /// <summary>Closes the connection that buffers the most, unless earlier evictions are about to free enough.</summary>
    public void EvictHeaviest()
    {
        lock (_gate)
        {
            (ClientAccount? heaviest, long most, long remaining) = (null, 0, 0);
            foreach (ClientAccount account in _accounts)
            {
                long bytes = account.IsEvicted ? 0 : account[ClientResource.BufferedBytes];
                remaining += bytes;
                (heaviest, most) = bytes > most ? (account, bytes) : (heaviest, most);
            }

            if (remaining > BufferedBytesMax)
            {
                heaviest?.Evict(ClientEnding.Evicted);
            }
        }
    }

    // Clients on Unix sockets count as one address.
    private static IPAddress AddressOf(EndPoint? remote) => (remote as IPEndPoint)?.Address ?? IPAddress.None;

    private void Check()
    {
        ClientAccount[] accounts;
        lock (_gate)
        {
            accounts = [.. _accounts];
        }

        bool isUnderPressure = Used[ClientResource.BufferedBytes] > BufferedBytesMax / 2
            || IsHeapScarce?.Invoke() == true;
        var deadlines = isUnderPressure ? ClientDeadlines.UnderPressure : ClientDeadlines.Normal;
        long excess = accounts.Length - (Limits.Connections * 3 / 4);
        foreach (ClientAccount account in accounts)
        {
            account.Link.Connection?.CheckDeadlines(deadlines);
            bool isIdle = account.CountIdleSecond() > ClientDeadlines.Idle;
            if (isIdle && excess-- > 0)
            {
                account.Evict(ClientEnding.Idle);
            }
            else if (!isIdle && account is { Remote: IPEndPoint remote, Link.IsSilent: true })
            {
                OnSilent?.Invoke(remote);
            }
        }

        lock (_gate)
        {
            ScheduleCheckLocked();
        }
    }

    // The timer stops with the last connection, so it needs no disposal, and a member without clients is not woken.
    private void ScheduleCheckLocked() => _isTimerSet = _accounts.Count > 0 && _timer.Change(CheckInterval, Timeout.InfiniteTimeSpan);
}
