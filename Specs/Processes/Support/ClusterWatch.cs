using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Specs.Host.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>
/// Watches a range of keys as a client library does: after a lost connection or a long silence it resumes at the next
/// member, from the revision after the last one it has seen. Events of one revision come in one response.
/// </summary>
internal abstract class ClusterWatch : IAsyncDisposable
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly IReadOnlyList<MemberProcess> _members;
    private readonly ByteString _key;
    private readonly ByteString _rangeEnd;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Task _running;
    private int _member;
    private long _nextRevision;

    protected ClusterWatch(IReadOnlyList<MemberProcess> members, int first, ByteString key, ByteString rangeEnd, long fromRevision)
    {
        _members = members;
        _member = first;
        _key = key;
        _rangeEnd = rangeEnd;
        _nextRevision = fromRevision;
        _running = RunAsync();
    }

    /// <summary>How often the watch had to be opened again.</summary>
    public int Resumptions { get; private set; }

    public long NextRevision => Volatile.Read(ref _nextRevision);

    /// <summary>The idle timeout after which the watch fails over to the next member.</summary>
    protected virtual TimeSpan SilenceMax => Timeout.InfiniteTimeSpan;

    /// <summary>False for a watch that always resumes at its first member.</summary>
    protected virtual bool FailsOver => true;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    /// <summary>Reads what <see cref="Take"/> has gathered.</summary>
    protected T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    /// <summary>Changes it from outside <see cref="Take"/>.</summary>
    protected void Change(Action change)
    {
        lock (_gate)
        {
            change();
        }
    }

    /// <summary>Sets the revision to resume from. All earlier events must have been delivered.</summary>
    protected void GoOnFrom(long revision) => Volatile.Write(ref _nextRevision, Math.Max(_nextRevision, revision));

    protected abstract void Take(MemberProcess member, Event change);

    protected virtual Task<EtcdChannel> ConnectAsync(MemberProcess member, TimeSpan within, CancellationToken stop)
        => member.ConnectAsync(within, stop);

    /// <summary>Adds request options other than the range and start revision.</summary>
    protected virtual void Ask(WatchCreateRequest request)
    {
    }

    /// <summary>Handles a progress notification: all events up to the revision were delivered.</summary>
    protected virtual void OnProgress(MemberProcess member, long revision)
    {
    }

    protected virtual void OnCanceled(MemberProcess member, WatchResponse response)
    {
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await WatchOnceAsync(_members[_member % _members.Count]);
            }
            catch (GrpcCallException)
            {
                await Task.Delay(PauseAfterFailure);
            }
            catch (OperationCanceledException)
            {
                // The idle timeout expired (for example on a paused member), or the run is over.
            }

            _member += FailsOver ? 1 : 0;
            Resumptions++;
        }
    }

    private async Task WatchOnceAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await ConnectAsync(member, ConnectWithin, _stop.Token);
        await using EtcdStream<WatchRequest, WatchResponse> watch = channel.Duplex(EtcdMethods.Watch);
        var request = new WatchCreateRequest { Key = _key, RangeEnd = _rangeEnd, StartRevision = NextRevision };
        Ask(request);
        await watch.WriteAsync(new WatchRequest { CreateRequest = request });
        while (true)
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            silence.CancelAfter(SilenceMax);
            WatchResponse response = await watch.ReadAsync(silence.Token);
            if (response.Canceled)
            {
                OnCanceled(member, response);
                return;
            }

            TakeAll(member, response);
        }
    }

    private void TakeAll(MemberProcess member, WatchResponse response)
    {
        lock (_gate)
        {
            foreach (Event change in response.Events)
            {
                Take(member, change);
            }

            if (response.Events.Count == 0 && !response.Created)
            {
                OnProgress(member, response.Header.Revision);
            }

            if (response.Events.Count > 0)
            {
                Volatile.Write(ref _nextRevision, response.Events[^1].Kv.ModRevision + 1);
            }
        }
    }
}
