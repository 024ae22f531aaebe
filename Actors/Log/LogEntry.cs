namespace ActorEtcd.Log;

/// <summary>One entry of the Raft log. Its data is opaque to Raft and immutable.</summary>
internal sealed record LogEntry(long Index, long Term, EntryKind Kind, ReadOnlyMemory<byte> Data)
{
    /// <summary>The bytes that an entry takes in addition to its data.</summary>
    public const int OverheadBytes = 32;

    /// <summary>The size that counts against byte limits.</summary>
    public long SizeBytes => Data.Length + OverheadBytes;
}

/// <summary>What an entry of the Raft log holds; the numbers are written to disk and never change.</summary>
internal enum EntryKind
{
    /// <summary>The entry with which a leader opens its term. It changes no state.</summary>
    NoOp = 0,

    /// <summary>An encoded request of a client; opaque to Raft and to the log.</summary>
    Command = 1,

    /// <summary>An encoded <see cref="Log.ConfigurationChange"/>.</summary>
    ConfigurationChange = 2,
}
