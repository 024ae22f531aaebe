using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.Requests;

/// <content>Admission. A command that is proposed again is not charged again, and keeps its turn.</content>
internal sealed partial class RequestBatcherActor
{
    /// <summary>Pending commands that are not admitted yet; see <see cref="HistoryLimits.MustWait"/>.</summary>
    private readonly Dictionary<QuotaMeter, Queue<ulong>> _deferred = [];

    private bool HasRoomFor(PendingCommand command, bool reportsRefusal)
    {
        var countMax = ReservedCapacity.Limit(_settings.PendingMax, command.IsReserved);
        var bytesMax = ReservedCapacity.Limit(_settings.PendingBytesMax, command.IsReserved);

        // Large commands that wait for room in the log must not keep out the small ones that would find some.
        var reserveLeft = (_settings.PendingBytesMax / 2) + _settings.PendingBytesMax - _commands.Bytes;
        var isSmall = command.Payload.Length <= Window.ShareOf(reserveLeft, isReserved: false);
        var hasRoom = _commands.Count < countMax && (_commands.Bytes < bytesMax || isSmall);
        if (hasRoom || command is not TenantCommand { User: { } user } tenant)
        {
            return hasRoom;
        }

        // The other half of the reserved capacity stays for the member's own commands.
        var (count, bytes) = _commands.Shares.HeldBy(user);
        user = reportsRefusal ? user : user with { Report = null };

        // A deferred command counts for no user, so it must not take the other users' reserve.
        return tenant.AwaitedMeter() is null
            && user.IsAdmitted("pending writes", count, _commands.Count, countMax, countMax / 2)
            && user.IsAdmitted("bytes of pending writes", bytes, _commands.Bytes, bytesMax, bytesMax / 2);
    }

    private void TakeInTurn(TenantCommand command)
    {
        if (command.AwaitedMeter() is { } meter)
        {
            _commands.Add(command, Now, _settings.RequestTimeout);
            Defer(command, meter);
            ScheduleSweep();
        }
        else if (TryAdmit(command))
        {
            AwaitTurn(command, _commands.Add(command, Now, _settings.RequestTimeout));
        }
    }

    private void Defer(TenantCommand command, QuotaMeter meter)
    {
        if (!_deferred.TryGetValue(meter, out var queue))
        {
            _deferred[meter] = queue = new();
        }

        meter.IsDraining = true;
        queue.Enqueue(command.RequestId);
    }

    private void AdmitDeferred()
    {
        foreach (var (meter, queue) in _deferred.Count > 0 ? _deferred.ToArray() : [])
        {
            meter.IsDraining = meter.PendingKeptBytes > 0;
            while (queue.TryPeek(out var requestId) && TryEndWait(requestId, meter))
            {
                queue.Dequeue();
            }

            meter.IsDraining = queue.Count > 0;
            if (queue.Count == 0)
            {
                _deferred.Remove(meter);
            }
        }
    }

    private bool TryEndWait(ulong requestId, QuotaMeter meter)
    {
        if (_commands.Find(requestId) is not { Command: TenantCommand command } entry)
        {
            return true;
        }

        command.UpdateCharges();
        var awaited = command.AwaitedMeter();
        if (awaited == meter)
        {
            return false;
        }

        if (awaited is not null)
        {
            Defer(command, awaited);
        }
        else if (TryAdmit(command))
        {
            AwaitTurn(command, entry);
        }
        else
        {
            _commands.TryRemove(requestId, out _);
        }

        return true;
    }

    private bool TryAdmit(TenantCommand command)
    {
        if (command.Admit(Now) is not { } refusal)
        {
            return true;
        }

        _counters.QuotaRefusals++;
        command.TryFail(refusal);
        return false;
    }

    private void AwaitTurn(TenantCommand command, PendingCommands.Entry entry)
    {
        var user = command.User;
        _commands.Shares.Window = command.Window;
        if (user is null || _commands.Shares.Enter(entry.Turn = new(user, command.Payload.Length, entry)))
        {
            Add(entry);
        }

        ScheduleSweep();
        ScheduleFlush();
    }

    private void GiveTurns()
    {
        while (_commands.HasFreedTurns && _commands.Shares.Next()?.Waiter is PendingCommands.Entry entry)
        {
            Add(entry);
            ScheduleFlush();
        }

        _commands.HasFreedTurns = false;
    }
}
