using ActorEtcd.Messages;

namespace ActorEtcd.Log;

/// <summary>Tells apart the entries that two histories have at one index and term.</summary>
internal static class EntryRequestId
{
    /// <summary>Stands for the id of an entry that is no command. A log often ends with one, since a leader that stops hands over first.</summary>
    private const ulong NoCommand = ulong.MaxValue;

    /// <summary>0 for a command without an id.</summary>
    public static ulong Of(LogEntry entry) => entry.Kind == EntryKind.Command ? CommandCodec.LeadingRequestIdOf(entry.Data) : NoCommand;
}
