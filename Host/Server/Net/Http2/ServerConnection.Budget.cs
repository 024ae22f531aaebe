using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Server.Net.Budgets;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <content>The connection's part in the member's budgets.</content>
internal sealed partial class ServerConnection : IBudgetedConnection
{
    private readonly StreamPool _pool;
    private readonly BufferCharge _inputCharge;
    private readonly BufferCharge _outputCharge;

    /// <summary>For how many checks the current write to the socket has been blocked.</summary>
    private int _blockedSeconds;

    /// <summary>The last check found a stream past the shortest deadline, so a refusal is worth a search.</summary>
    private bool _hasStalledStreams;

    /// <summary>Null for a connection without budgets.</summary>
    public ClientAccount? Account { get; }

    private bool IsEvicted => Account is { IsEvicted: true };

    void IBudgetedConnection.CheckDeadlines(ClientDeadlines deadlines)
        => RunOrAbort((Connection: this, deadlines), static check => check.Connection.CheckDeadlines(check.deadlines));

    private void CheckDeadlines(ClientDeadlines deadlines)
    {
        lock (_gate)
        {
            _pool.DiscardUnused();
            if (_isSending && ++_blockedSeconds > deadlines.Response)
            {
                Account?.Evict(ClientEnding.Timeout);
                return;
            }

            _hasStalledStreams = false;
            foreach (ServerStream stream in _streams.Values)
            {
                stream.CountSecond();
                _hasStalledStreams |= stream.IsPast(ClientDeadlines.UnderPressure);
            }

            EndStreamsLocked(deadlines);
        }
    }

    bool IBudgetedConnection.EndStalledStreams()
    {
        lock (_gate)
        {
            bool hasEnded = EndStreamsLocked(ClientDeadlines.UnderPressure);
            _hasStalledStreams = false;
            return hasEnded;
        }
    }

    private bool EndStreamsLocked(ClientDeadlines deadlines)
    {
        ServerStream[] expired = _hasStalledStreams ? StreamsPastLocked(deadlines) : [];
        if (expired.Length == 0)
        {
            return false;
        }

        foreach (ServerStream stream in expired)
        {
            // etcd's clients resume a watch after this code, but not after CANCEL or ENHANCE_YOUR_CALM.
            AppendReset(stream.Id, Frames.ErrorInternal);
            AbortLocked(stream, "the client stopped sending or reading");
            Account?.TimedOut();
        }

        // On another thread, because a caller that asks for memory may hold a lock.
        CloseIfDoneLocked();
        SendSoonLocked();
        return true;
    }

    private ServerStream[] StreamsPastLocked(ClientDeadlines deadlines)
        => [.. _streams.Values.Where(stream => stream.IsPast(deadlines))];

    /// <summary>Responds without a handler, in a form that clients report as an overloaded server.</summary>
    private void RefuseOverBudgetLocked(int id, bool isGrpc, bool isWhole)
    {
        int at = BeginHeaders(id, endsStream: true);
        ResponseHeaderEncoder.AppendStatus(_filling, isGrpc ? StatusCodes.Status200OK : StatusCodes.Status429TooManyRequests);
        if (isGrpc)
        {
            var headers = new HeaderList();
            IHeaderDictionary fields = headers;
            fields.ContentType = "application/grpc";
            fields.GrpcStatus = EtcdErrors.TooManyRequests.CodeHeader;
            fields.GrpcMessage = EtcdErrors.TooManyRequests.MessageHeader;
            _encoder.Append(_filling, headers);
        }

        EndHeaders(at, id, endsStream: true);
        if (!isWhole)
        {
            AppendReset(id, Frames.ErrorNone);
        }
    }

    private void ChargeOutputLocked() => _outputCharge.Set(_filling.Capacity + _sending.Capacity);
}
