using System.Net;
using ActorEtcd.Auth;
using ActorEtcd.Requests;

namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>What one connection consumes. Every amount also counts for its address and for the member. Thread-safe.</summary>
internal sealed class ClientAccount(ClientBudgets budgets, EndPoint? remote, Tally address)
{
    private readonly Lock _gate = new();
    private readonly Tally _own = new();
    private volatile Tally? _ofUser;
    private volatile bool _isEvicted;
    private bool _isClosed;
    private int _idleSeconds;

    /// <summary>The client's address and port, for the log.</summary>
    public EndPoint? Remote => remote;

    public ClientLink Link { get; } = new(budgets.Redials);

    /// <summary>The first user who was identified on the connection.</summary>
    public Tenant? User { get; private set; }

    /// <summary>The connection is about to be closed, so nothing more may be buffered for it.</summary>
    public bool IsEvicted => _isEvicted;

    /// <summary>A size that fits into a share if little else is buffered.</summary>
    public long LargestBuffer => budgets.BufferedBytesMax / 4;

    public long this[ClientResource resource] => _own[resource];

    /// <summary>Whether the connection's share has room for this much more.</summary>
    public bool HasRoom(ClientResource resource, long amount)
    {
        var (used, ofUser) = (budgets.Used, _ofUser);
        long limit = budgets.Limits.Of(resource, used);
        if (!Allows(resource, limit, amount, _own[resource], address[resource], ofUser?[resource], used[resource]))
        {
            return false;
        }

        // Their memory is shared out like that of buffers, of which three quarters are usable.
        return resource == ClientResource.BufferedBytes || Allows(
            ClientResource.BufferedBytes,
            budgets.Limits.ObjectBytes / 3 * 4,
            amount * Tally.BytesOf(resource),
            _own.ObjectBytes,
            address.ObjectBytes,
            ofUser?.ObjectBytes,
            used.ObjectBytes);
    }

    /// <summary>
    /// Whether this much more may be buffered ahead of the client. That only saves time, and stays if the client stops
    /// reading. So it must leave room for as much again as the connection holds, which may be other clients' requests.
    /// </summary>
    public bool HasSpareRoom(long bytes)
        => HasRoom(ClientResource.BufferedBytes, bytes + _own[ClientResource.BufferedBytes]);

    /// <summary>Charges memory beyond the connection's share, in place of its streams that have stalled.</summary>
    public bool TryReclaim(long bytes)
    {
        // Their handlers release their part a moment later, and the member must have room for both until then.
        bool isGranted = Link.Connection?.EndStalledStreams() == true
            && FairShare.Allows(
                ClientResource.BufferedBytes,
                budgets.BufferedBytesMax,
                connection: bytes,
                address: bytes,
                budgets.Used[ClientResource.BufferedBytes] + bytes);
        if (isGranted)
        {
            Add(ClientResource.BufferedBytes, bytes);
        }

        return isGranted;
    }

    /// <summary>From now on, the connection also counts for the user.</summary>
    public void Assign(AuthUser identity, Tenant user)
    {
        lock (_gate)
        {
            if (User is null)
            {
                (User, _ofUser) = (user, budgets.Users.GetOrAdd(identity, static _ => new Tally()));
                Array.ForEach(Enum.GetValues<ClientResource>(), resource => _ofUser.Add(resource, _own[resource]));
            }
        }
    }

    public bool TryAdd(ClientResource resource, long amount)
    {
        if (!HasRoom(resource, amount))
        {
            return false;
        }

        Add(resource, amount);
        return true;
    }

    /// <summary>Like <see cref="TryAdd"/>, for something that the client is refused otherwise.</summary>
    public bool TryAdmit(ClientResource resource, long amount)
    {
        bool isAdmitted = TryAdd(resource, amount);
        if (!isAdmitted)
        {
            Refused(resource);
        }

        return isAdmitted;
    }

    /// <summary>Charges an amount, or releases a negative one.</summary>
    public void Add(ClientResource resource, long amount)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _idleSeconds = 0;
            AddLocked(resource, amount);
        }

        if (amount > 0 && budgets.Used[ClientResource.BufferedBytes] > budgets.BufferedBytesMax)
        {
            budgets.EvictHeaviest();
        }
    }

    public void Refused(ClientResource resource) => budgets.Report.Refused(resource, remote, User?.Name);

    /// <summary>Records that a stream or the connection was ended because the client missed a deadline.</summary>
    public void TimedOut() => budgets.Report.Ended(ClientEnding.Timeout, remote);

    /// <summary>Closes the connection on another thread, because the caller may hold the lock of any connection.</summary>
    public void Evict(ClientEnding reason)
    {
        if (!Interlocked.Exchange(ref _isEvicted, true))
        {
            budgets.Report.Ended(reason, remote);
            ThreadPool.UnsafeQueueUserWorkItem(static link => link.Abort?.Invoke(), Link, preferLocal: false);
        }
    }

    /// <summary>Counts one second, and returns for how many the connection has had no call.</summary>
    public int CountIdleSecond()
    {
        lock (_gate)
        {
            return _idleSeconds = _own[ClientResource.Streams] > 0 ? 0 : _idleSeconds + 1;
        }
    }

    /// <summary>Releases everything, after the connection has closed.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            for (var resource = ClientResource.Connections; resource <= ClientResource.BufferedBytes; resource++)
            {
                AddLocked(resource, -_own[resource]);
            }
        }

        budgets.Forget(this);
    }

    private bool Allows(
        ClientResource resource, long limit, long more, long own, long ofAddress, long? ofUser, long all)
        => FairShare.Allows(resource, limit, own + more, ofAddress + more, all + more)
            || (ofUser is { } held && FairShare.AllowsUser(resource, limit, User!, held + more, all + more));

    private void AddLocked(ClientResource resource, long amount)
    {
        _own.Add(resource, amount);
        address.Add(resource, amount);
        _ofUser?.Add(resource, amount);
        budgets.Used.Add(resource, amount);
    }
}
