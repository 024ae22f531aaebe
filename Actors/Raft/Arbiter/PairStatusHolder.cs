namespace ActorEtcd.Raft.Arbiter;

/// <summary>Carries the <see cref="PairStatus"/> from the Raft actor to any thread.</summary>
internal sealed class PairStatusHolder
{
    private volatile PairStatus _current = PairStatus.Off;
    private volatile bool _hearsPeer;
    private volatile bool _hasMetPeer;
    private TaskCompletionSource<PairStatus>? _requested;

    public PairStatus Current
    {
        get => _current;
        set => _current = value;
    }

    /// <summary>Set in each turn, because a peer that returns can serve before a periodic probe finds it.</summary>
    public bool HearsPeer
    {
        get => _hearsPeer;
        set => _hearsPeer = value;
    }

    /// <summary>Whether this launch has accepted a message of its peer.</summary>
    public bool HasMetPeer
    {
        get => _hasMetPeer;
        set => _hasMetPeer = value;
    }

    /// <summary>A member's name, if it has published one. Set before the Raft actor starts.</summary>
    public Func<MemberId, string?> NameOf { get; set; } = static _ => null;

    public string Describe(PairStatus status) => status.Describe(
        NameOf(status.Peer) is { Length: > 0 } name ? $"member {name} ({status.Peer})" : $"member {status.Peer}");

    /// <summary>The status after a call to the arbiter that begins later than this. Callers share that call.</summary>
    public Task<PairStatus> RefreshAsync(CancellationToken cancellationToken)
    {
        if (Current is { Protection: Protection.Off } or { Reason: PairReason.NotConfigured })
        {
            return Task.FromResult(Current);
        }

        var request = new TaskCompletionSource<PairStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        var shared = Interlocked.CompareExchange(ref _requested, request, null) ?? request;
        return shared.Task.WaitAsync(cancellationToken);
    }

    /// <summary>For the Raft actor, which completes it.</summary>
    public TaskCompletionSource<PairStatus>? TakeRequest() => Interlocked.Exchange(ref _requested, null);
}
