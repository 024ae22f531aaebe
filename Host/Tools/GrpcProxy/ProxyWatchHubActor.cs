using System.Runtime.InteropServices;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Forwarding;
using Akka.Actor;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Coalesces the client watches that have the same request and credentials. Clients with different credentials share
/// nothing, so the cluster checks each one's rights. A live upstream watch serves every watcher that starts at or after
/// its cursor. One that is catching up accepts only watchers at exactly its cursor. They merge when their cursors meet.
/// <code>
/// JoinWatch          shares an upstream watch or opens one
/// RejoinWatch        the same for a paused watch; ignored if it has been cancelled
/// LeaveWatch         removes the watcher, and closes its upstream watch if it was the last
/// AskProgress        forwarded to the cluster; ignored for a paused watch
/// UpstreamResponse   delivers each receiver's events; ignored if the upstream watch is closed
/// UpstreamLost       marks the upstream watch as catching up
/// UpstreamRejected   cancels its receivers
/// </code>
/// If the actor fails, so do the streams of its watchers, whose clients then resume.
/// </summary>
internal sealed class ProxyWatchHubActor(
    Upstream upstream, KeyNamespace space, RevisionsSeen seen, ProxyMetrics metrics) : UntypedActor
{
    /// <summary>Those that are not cancelled. One that is paused has no place.</summary>
    private readonly HashSet<ProxyWatcher> _watchers = [];
    private readonly Dictionary<ProxyWatcher, SharedWatch> _places = [];
    private readonly Dictionary<UpstreamWatch, SharedWatch> _shared = [];

    /// <summary>The upstream watches that differ only in their cursors. No list is empty.</summary>
    private readonly Dictionary<Sharing, List<SharedWatch>> _alike = [];
    private ResponseHeader _header = new();
    private int _saved;
    private long _lastSerial;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case JoinWatch join: Join(join.Watcher); break;
            case RejoinWatch(var paused) when _watchers.Contains(paused): Place(paused); break;
            case RejoinWatch: break;
            case LeaveWatch leave: Leave(leave); break;
            case AskProgress ask: Ask(ask); break;
            case UpstreamResponse result: OnResponse(result); break;
            case UpstreamLost lost: _shared.GetValueOrDefault(lost.Watch)?.IsLive = false; break;
            case UpstreamRejected refused: Refuse(refused); break;
            default: Unhandled(message); break;
        }

        var saved = _places.Count - _shared.Count;
        metrics.WatchersCoalescing.Add(saved - _saved);
        _saved = saved;
    }

    protected override void PreRestart(Exception reason, object message)
    {
        (message as JoinWatch)?.Watcher.Outbox.Fail(EtcdErrors.Stopped);
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        metrics.WatchersCoalescing.Add(-_saved);
        foreach (var shared in _shared.Values)
        {
            shared.Upstream.Stop();
        }

        foreach (var watcher in _watchers)
        {
            watcher.Outbox.Fail(EtcdErrors.Stopped);
        }
    }

    private void Join(ProxyWatcher watcher)
    {
        watcher.Serial = ++_lastSerial;
        _watchers.Add(watcher);
        Place(watcher);
    }

    private void Place(ProxyWatcher watcher)
    {
        var alike = CollectionsMarshal.GetValueRefOrAddDefault(_alike, watcher.Sharing, out _) ??= [];
        var place = alike
            .Where(shared => shared.IsLive ? shared.Next <= watcher.Next : shared.Next == watcher.Next)
            .MaxBy(static shared => shared.Next);
        if (place is null)
        {
            alike.Add(place = new(new(upstream, space, seen, Self, watcher, TimeProvider.System), watcher.Next, alike));
            _shared.Add(place.Upstream, place);
            place.Upstream.Start();
        }

        place.Receivers.Add(watcher);
        _places.Add(watcher, place);
    }

    private void Leave(LeaveWatch leave)
    {
        var watcher = leave.Watcher;
        _watchers.Remove(watcher);
        Withdraw(watcher);
        if (leave.IsRequested)
        {
            watcher.Outbox.Post(new WatchResponse { Header = HeaderNow(), WatchId = watcher.Id, Canceled = true });
        }
    }

    private void Withdraw(ProxyWatcher watcher)
    {
        if (!_places.Remove(watcher, out var shared))
        {
            return;
        }

        shared.Receivers.Remove(watcher);
        shared.PendingProgress.Remove(watcher);
        if (shared.Receivers.Count == 0)
        {
            End(shared);
        }
        else if (shared.Upstream.Source == watcher)
        {
            shared.Upstream.Source = shared.Receivers.Min!;
        }
    }

    private void End(SharedWatch shared)
    {
        shared.Upstream.Stop();
        _shared.Remove(shared.Upstream);
        if (shared.Alike.Remove(shared) && shared.Alike.Count == 0)
        {
            _alike.Remove(shared.Upstream.Source.Sharing);
        }
    }

    private void OnResponse(UpstreamResponse result)
    {
        if (_shared.TryGetValue(result.Watch, out var shared))
        {
            var head = result.Response.Head;
            _header = head.Header ?? _header;
            if (head.Canceled)
            {
                Cancel(shared, head);
            }
            else
            {
                shared.Next = result.Next;
                shared.IsLive |= result.IsLive;
                FanOut(shared, result.Response);
                ReportProgress(shared, head);
                Merge(shared);
            }
        }

        result.Handled.TrySetResult();
    }

    private void Ask(AskProgress ask)
    {
        if (!_places.TryGetValue(ask.Watcher, out var shared))
        {
            return;
        }

        shared.PendingProgress[ask.Watcher] = ask.Round;
        if (shared.AskedFor != ask.Round)
        {
            shared.AskedFor = ask.Round;
            shared.Upstream.AskProgress();
        }
    }

    private static void ReportProgress(SharedWatch shared, WatchResponse response)
    {
        if (response.Created && shared.PendingProgress.Count > 0)
        {
            // Resend progress requests that arrived while disconnected.
            shared.Upstream.AskProgress();
        }
        else if (!response.Created && response.WatchId == UpstreamWatch.NoWatchId)
        {
            shared.AskedFor = null;
            foreach (var (watcher, round) in shared.PendingProgress.Where(ask => ask.Value.AtLeast <= response.Header.Revision).ToArray())
            {
                shared.PendingProgress.Remove(watcher);
                watcher.Progress = shared.IsLive ? response.Header.Revision : watcher.Progress;
                round.Tell(watcher, response.Header);
            }
        }
    }

    private void FanOut(SharedWatch shared, RelayedResponse response)
    {
        var head = response.Head;
        if (!response.Events.IsEmpty)
        {
            metrics.EventsCoalescing.Add(shared.Saved);
            foreach (var watcher in shared.Receivers.Where(one => one.Next < shared.Next).ToArray())
            {
                Deliver(watcher, response.From(watcher.Next), shared.Next);
            }
        }
        else if (head is { Created: false, WatchId: not UpstreamWatch.NoWatchId })
        {
            foreach (var watcher in shared.Receivers.Where(one => one.WantsProgress(head.Header.Revision)))
            {
                watcher.Outbox.Post(new WatchResponse { Header = head.Header, WatchId = watcher.Id });
            }
        }
    }

    private void Deliver(ProxyWatcher watcher, RelayedResponse wanted, long next)
    {
        var head = new WatchResponse { Header = wanted.Head.Header, WatchId = watcher.Id };
        head.Fragment = watcher.TakesFragments;
        if (wanted.Events.IsEmpty || watcher.Outbox.TryPost(watcher, wanted with { Head = head }))
        {
            watcher.Next = next;
            return;
        }

        // The watcher rejoins once its outbox has drained. A compaction below its own event must not cancel it.
        watcher.Next = wanted.FirstRevision;
        Withdraw(watcher);
    }

    private void Cancel(SharedWatch shared, WatchResponse response)
    {
        End(shared);
        foreach (var watcher in shared.Receivers)
        {
            _places.Remove(watcher);
            watcher.Next = shared.IsLive ? watcher.Next : Math.Max(watcher.Next, watcher.Progress + 1);
            if (response.CompactRevision > 0 && watcher.Next >= response.CompactRevision)
            {
                Place(watcher);
                continue;
            }

            _watchers.Remove(watcher);
            watcher.Outbox.Post(new WatchResponse
            {
                Header = response.Header ?? HeaderNow(),
                WatchId = watcher.Id,
                Canceled = true,
                CompactRevision = response.CompactRevision,
                CancelReason = response.CancelReason,
            });
        }
    }

    private void Refuse(UpstreamRejected refused)
    {
        if (_shared.TryGetValue(refused.Watch, out var shared))
        {
            // Only the client can log in again, and etcd's resumes a broken stream, but no cancelled watcher.
            foreach (var watcher in shared.Receivers.Where(_ => Refusals.IsLoginEnded(refused.Status)))
            {
                watcher.Outbox.Fail(refused.Status);
            }

            Cancel(shared, new WatchResponse { Canceled = true, CancelReason = WatchStream.ReasonOf(refused.Status) });
        }
    }

    /// <summary>Merges two upstream watches whose cursors are equal.</summary>
    private void Merge(SharedWatch shared)
    {
        var twin = shared.Alike.Find(other => other != shared && other.Next == shared.Next);
        if (twin is null || shared.Receivers.Count == 0)
        {
            return;
        }

        var (kept, given) = twin.Receivers.Count >= shared.Receivers.Count ? (twin, shared) : (shared, twin);
        kept.IsLive |= given.IsLive;
        foreach (var watcher in given.Receivers)
        {
            // The watcher has received every matching event below this revision.
            watcher.Next = Math.Max(watcher.Next, given.Next);
            kept.Receivers.Add(watcher);
            _places[watcher] = kept;
        }

        foreach (var (watcher, round) in given.PendingProgress)
        {
            kept.PendingProgress[watcher] = round;
        }

        if (given.PendingProgress.Count > 0)
        {
            kept.Upstream.AskProgress();
        }

        given.Receivers.Clear();
        End(given);
    }

    private ResponseHeader HeaderNow() => new(_header) { Revision = seen.Newest };
}
