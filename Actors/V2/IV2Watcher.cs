namespace ActorEtcd.V2;

/// <summary>Receives the events of a v2 watch. Methods are called on the watch hub's thread and must not block.</summary>
internal interface IV2Watcher
{
    /// <summary>Called once the watch is established, before any event.</summary>
    /// <param name="storeIndex">The store index at which the watch started.</param>
    void Started(ulong storeIndex);

    /// <summary>Called when the watch is rejected. No further calls follow.</summary>
    void Refused(V2Error error);

    /// <summary>Delivers the next event, in index order.</summary>
    /// <returns>False if the watcher's buffer is full, in which case the hub closes the watch.</returns>
    bool TryPush(V2Event happened);

    /// <summary>Called when the watch is closed. No further calls follow.</summary>
    void Ended();
}
