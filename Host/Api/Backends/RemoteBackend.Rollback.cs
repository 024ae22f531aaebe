using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Messages;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Api.Backends;

// Notices that the cluster was restored to an earlier revision, after which watches would wait for a future one.
[SuppressMessage("Reliability", "CA1001", Justification = "A cancellation source without a timer holds no resources.")]
internal sealed partial class RemoteBackend
{
    private volatile CancellationTokenSource _rolledBack = new();

    /// <summary>Cancelled when the revisions known so far have become invalid.</summary>
    public CancellationToken RolledBack => _rolledBack.Token;

    private async Task CheckRevisionAsync(TimeSpan timeout)
    {
        var known = KnownRevision;
        if (await ReadRevisionAsync(timeout, _terminated).ConfigureAwait(false) >= known)
        {
            return;
        }

        // etcd serves an empty transaction locally, so its member may only lag behind.
        var current = await LinearizeAsync(_terminated).ConfigureAwait(false)
            ?? await ReadRevisionAsync(timeout, _terminated).ConfigureAwait(false);
        if (current < known)
        {
            _log(LogLevel.Warning, $"the revision went back from {known} to {current}; watches end with Compacted");
            Volatile.Write(ref _knownRevision, current);
            await Interlocked.Exchange(ref _rolledBack, new()).CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Brings the member up to date by a read.</summary>
    /// <returns>The revision; null if the read was denied, which etcd does after it has caught up.</returns>
    private async Task<long?> LinearizeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var read = new RangeRequest { Key = new byte[1], RangeEnd = new byte[2], CountOnly = true };
            return (await ExecuteAsync(read, cancellationToken).ConfigureAwait(false)).Revision;
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.PermissionDenied)
        {
            return null;
        }
    }
}
