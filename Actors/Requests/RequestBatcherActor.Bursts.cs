using ActorEtcd.Messages;

namespace ActorEtcd.Requests;

/// <content>
/// Commands beyond the pending bytes. They wait for their turn while the log takes what it is given. Once it refuses
/// something they fail, because a slow stage needs their memory.
/// </content>
internal sealed partial class RequestBatcherActor
{
    private readonly Queue<(PendingCommand Command, TimeSpan Since)> _burst = new();
    private long _burstBytes;

    private bool TryQueue(PendingCommand command)
    {
        var fits = _burstBytes + command.Payload.Length <= _settings.BurstBytesMax
            && _commands.Count + _burst.Count < _settings.PendingMax;
        if (!fits || _awaitingRoom.Count > 0)
        {
            return false;
        }

        _burst.Enqueue((command, Now));
        _burstBytes += command.Payload.Length;
        return true;
    }

    private void AdvanceBurst()
    {
        while (_burst.TryPeek(out var next) && IsOver(next.Since))
        {
            _burst.Dequeue();
            _burstBytes -= next.Command.Payload.Length;
            TakeOrRefuse(next.Command);
        }

        bool IsOver(TimeSpan since) => _commands.Bytes < _settings.PendingBytesMax
            || _awaitingRoom.Count > 0
            || Now - since >= _settings.RequestTimeout / 2;
    }
}
