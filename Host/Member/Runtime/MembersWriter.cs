using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Members;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>
/// Updates the members file on the thread pool, one write at a time, coalescing changes. A failed write is retried, because start-up
/// and log recovery contact the members that the file lists.
/// </summary>
internal sealed class MembersWriter(DataDirectory directory, MemberLog log, TimeProvider time) : IAsyncDisposable
{
    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromSeconds(1));

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private MemberTable? _next;
    private Task _writing = Task.CompletedTask;

    /// <summary>Schedules a write of the member list. Does not block.</summary>
    public void Changed(MemberTable members)
    {
        lock (_gate)
        {
            var isIdle = _next is null && _writing.IsCompleted;
            _next = members;
            if (isIdle)
            {
                _writing = Task.Run(WriteAllAsync);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task writing;
        lock (_gate)
        {
            writing = _writing;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        await writing.ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task WriteAllAsync()
    {
        var hasFailed = false;
        while (true)
        {
            MemberTable members;
            lock (_gate)
            {
                if (_next is null)
                {
                    _writing = Task.CompletedTask;
                    return;
                }

                members = _next;
                _next = null;
            }

            var isWritten = TryWrite(members, isFirstAttempt: !hasFailed);
            hasFailed = !isWritten;
            if (isWritten)
            {
                continue;
            }

            await Retry.WaitUnlessStoppedAsync(time, _stopping.Token);
            if (_stopping.IsCancellationRequested)
            {
                return;
            }

            lock (_gate)
            {
                _next ??= members;
            }
        }
    }

    private bool TryWrite(MemberTable members, bool isFirstAttempt)
    {
        try
        {
            (MembersFile.Read(directory) with { Known = members }).Write(directory);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or DataDirException)
        {
            if (isFirstAttempt)
            {
                log(LogLevel.WarningLevel, "failed to write the members file, retrying", ("error", FileFailure.Of(failure)));
            }

            return false;
        }
    }
}
