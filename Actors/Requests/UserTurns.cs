namespace ActorEtcd.Requests;

/// <summary>
/// Lets users take turns at proposing. The queues of Raft and of apply know no users, so only a window of commands is let into them. The
/// rest waits here and leaves round robin. Single owner: the request batcher.
/// </summary>
internal sealed class UserTurns
{
    /// <summary>The windows of nine members stay below the default limit of unapplied entries, at which everybody is refused.</summary>
    public const int WindowCommands = 512;
    public const long WindowBytes = 8 << 20;

    private readonly Dictionary<string, Backlog> _backlogs = [];
    private readonly LinkedList<Backlog> _round = [];
    private int _commands;
    private long _bytes;

    private bool IsOpen => _commands < WindowCommands && _bytes < WindowBytes;

    /// <summary>Whether the user's backlog is smaller than the capacity that is still free, so that it always leaves some to the others.</summary>
    public bool HasRoom(string user, long freeCommands, long freeBytes)
        => !_backlogs.TryGetValue(user, out var backlog) || (backlog.Entries.Count < freeCommands && backlog.Bytes < freeBytes);

    /// <returns>Whether the command may be proposed now. Otherwise <see cref="Next"/> returns it later.</returns>
    public bool Enter(string user, PendingCommands.Entry entry)
    {
        if (IsOpen && _round.Count == 0)
        {
            Occupy(entry);
            return true;
        }

        if (!_backlogs.TryGetValue(user, out var backlog))
        {
            _backlogs[user] = backlog = new Backlog(user);
            _round.AddLast(backlog.Place);
        }

        entry.Waiting = backlog.Entries.AddLast(entry);
        backlog.Bytes += entry.Command.Payload.Length;
        return false;
    }

    /// <summary>The next waiting command, if the window has room.</summary>
    public PendingCommands.Entry? Next()
    {
        if (_round.First is not { Value: var backlog } || !IsOpen)
        {
            return null;
        }

        _round.RemoveFirst();
        _round.AddLast(backlog.Place);
        var entry = backlog.Entries.First!.Value;
        Leave(backlog.User, entry);
        Occupy(entry);
        return entry;
    }

    /// <summary>Frees the command's place in its backlog or in the window.</summary>
    public void Leave(string user, PendingCommands.Entry entry)
    {
        if (entry.Waiting is not { } waiting)
        {
            _commands--;
            _bytes -= entry.Command.Payload.Length;
            return;
        }

        var backlog = _backlogs[user];
        entry.Waiting = null;
        backlog.Entries.Remove(waiting);
        backlog.Bytes -= entry.Command.Payload.Length;
        if (backlog.Entries.Count == 0)
        {
            _backlogs.Remove(user);
            _round.Remove(backlog.Place);
        }
    }

    private void Occupy(PendingCommands.Entry entry)
    {
        _commands++;
        _bytes += entry.Command.Payload.Length;
    }

    private sealed class Backlog(string user)
    {
        public string User => user;

        public LinkedListNode<Backlog> Place => field ??= new(this);

        public LinkedList<PendingCommands.Entry> Entries { get; } = [];

        public long Bytes { get; set; }
    }
}
