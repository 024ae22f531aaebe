using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Sends any number of records through the log in bounded parts, which become visible together.</summary>
/// <param name="submit">Completes when the command is applied.</param>
/// <param name="id">Not 0, and not that of another copy.</param>
/// <param name="baseRevision">The store revision that the records follow.</param>
internal sealed class RecordCopy(Func<StandbyRequest, Task> submit, ulong id, long baseRevision)
{
    /// <summary>The size at which a log entry is full.</summary>
    public const int PartBytes = 1 << 20;

    /// <summary>The encoded size of a record's revision and framing, at most.</summary>
    private const int RecordOverheadBytes = 32;

    private readonly List<SourceRecord> _part = [];
    private long _partBytes;
    private long _sent;

    public static long SizeOf(SourceRecord record) => record.Record.Length + RecordOverheadBytes;

    public Task AddAsync(SourceRecord record)
    {
        _part.Add(record);
        _partBytes += SizeOf(record);
        return _partBytes >= PartBytes ? SendAsync() : Task.CompletedTask;
    }

    public async Task CommitAsync(long revision, long compactRevision)
    {
        if (_part.Count > 0 || _sent == 0)
        {
            await SendAsync().ConfigureAwait(false);
        }

        await submit(new StandbyRequest.Commit(id, _sent, revision, compactRevision)).ConfigureAwait(false);
    }

    private async Task SendAsync()
    {
        await submit(new StandbyRequest.Stage(id, baseRevision, _sent, [.. _part])).ConfigureAwait(false);
        _sent += _part.Count;
        _part.Clear();
        _partBytes = 0;
    }
}
