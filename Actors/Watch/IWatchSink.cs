namespace ActorEtcd.Watch;

/// <summary>
/// Receives the responses of one watch stream, and disposes their events once they are sent. A sink never drops a
/// response: it signals backpressure through the result of <see cref="Write"/>, and sends <see cref="SinkDrained"/> to
/// the stream actor when it has capacity again.
/// </summary>
internal interface IWatchSink
{
    /// <returns>False if the stream must send no more events for now.</returns>
    bool Write(WatchUpdate update);

    /// <summary>Whether the next response may take this much of the heap. A small one always may.</summary>
    bool HasRoom(long bytes) => true;

    /// <summary>Called when the stream actor has stopped. No further calls follow.</summary>
    void Complete();
}
