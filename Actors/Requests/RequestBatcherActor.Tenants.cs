namespace ActorEtcd.Requests;

/// <content>Admission in a cluster with prefix quotas. A command that is proposed again is not charged again, and keeps its turn.</content>
internal sealed partial class RequestBatcherActor
{
    private void TakeInTurn(TenantCommand command)
    {
        var (user, now) = (command.User, Now);
        if (user is not null && !_commands.Turns.HasRoom(user, _settings.PendingMax - _commands.Count, _settings.PendingBytesMax - _commands.Bytes))
        {
            _counters.Failed++;
            command.TryFail(EtcdError.TooManyRequests);
            return;
        }

        if (command.Admit(now) is { } refusal)
        {
            _counters.QuotaRefusals++;
            command.TryFail(refusal);
            return;
        }

        var entry = _commands.Add(command, now, _settings.RequestTimeout);
        if (user is null || _commands.Turns.Enter(user, entry))
        {
            Add(entry);
        }

        ScheduleSweep();
        ScheduleFlush();
    }

    private void GiveTurns()
    {
        while (_commands.Turns.Next() is { } entry)
        {
            Add(entry);
            ScheduleFlush();
        }
    }
}
