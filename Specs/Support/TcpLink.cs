namespace ActorEtcd.Specs.Support;

/// <summary>The faults of one direction of the connections through a <see cref="TcpProxy"/>.</summary>
internal sealed class TcpLink
{
    private volatile TaskCompletionSource _open = Opened();
    private volatile int _delayMilliseconds;

    /// <summary>Completes when bytes may pass.</summary>
    public Task Open => _open.Task;

    /// <summary>How long bytes are on their way; they stay in order.</summary>
    public TimeSpan Delay
    {
        get => TimeSpan.FromMilliseconds(_delayMilliseconds);
        set => _delayMilliseconds = (int)value.TotalMilliseconds;
    }

    /// <summary>The bandwidth of each connection; 0 for no limit.</summary>
    public int BytesPerSecond { get; set; }

    /// <summary>The share of packets that are dropped. See <see cref="PacketLoss"/>.</summary>
    public int LossPercent { get; set; }

    /// <summary>Silently holds back traffic.</summary>
    public void Block()
    {
        if (_open.Task.IsCompleted)
        {
            _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Heal()
    {
        Delay = TimeSpan.Zero;
        BytesPerSecond = 0;
        LossPercent = 0;
        _open.TrySetResult();
    }

    private static TaskCompletionSource Opened()
    {
        var source = new TaskCompletionSource();
        source.SetResult();
        return source;
    }
}
