using ActorEtcd.Messages;

namespace ActorEtcd.Requests;

/// <content>Admission. A command that is proposed again is not charged again, and keeps its turn.</content>
internal sealed partial class RequestBatcherActor
{
    private bool HasRoomFor(PendingCommand command)
    {
        var countMax = ReservedCapacity.Limit(_settings.PendingMax, command.IsReserved);
        var bytesMax = ReservedCapacity.Limit(_settings.PendingBytesMax, command.IsReserved);
        var hasRoom = _commands.Count < countMax && _commands.Bytes < bytesMax;
        if (hasRoom || command is not TenantCommand { User: { } user })
        {
            return hasRoom;
        }

        // The other half of the reserved capacity stays for the member's own commands.
        var (count, bytes) = _commands.Shares.HeldBy(user);
        return user.IsAdmitted("pending writes", count, _commands.Count, countMax, countMax / 2)
            && user.IsAdmitted("bytes of pending writes", bytes, _commands.Bytes, bytesMax, bytesMax / 2);
    }

    private void TakeInTurn(TenantCommand command)
    {
        var (user, now) = (command.User, Now);
        if (command.Admit(now) is { } refusal)
        {
            _counters.QuotaRefusals++;
            command.TryFail(refusal);
            return;
        }

        var entry = _commands.Add(command, now, _settings.RequestTimeout);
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
