namespace ActorEtcd.Host.Member.Standby;

/// <summary>The source cannot be followed, and retrying at once would not help. The message is one line for the operator.</summary>
internal sealed class StandbyException(string message, Exception? cause = null) : Exception(message, cause);
