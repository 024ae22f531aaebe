namespace ActorEtcd.Store;

/// <summary>Settings of segment transfers between members.</summary>
internal sealed record SegmentTransferSettings
{
    /// <summary>Bytes of one message; must fit the largest frame of remoting.</summary>
    public int ChunkBytes { get; init; } = 256 * 1024;

    /// <summary>Chunks in flight. They keep the link busy while the receiver fsyncs a segment.</summary>
    public int Window { get; init; } = 16;

    /// <summary>The fetcher checks for lost chunks when none has arrived for this long.</summary>
    public TimeSpan ReplyTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Retries without progress before the fetch fails.</summary>
    public int AttemptsMax { get; init; } = 5;

    /// <summary>The source ends the pins of a peer that has been idle this long.</summary>
    public TimeSpan PinTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The dispatcher of the actor that writes to the disk and waits for it.</summary>
    public string FetchDispatcher { get; init; } = "akka.actor.default-dispatcher";
}
