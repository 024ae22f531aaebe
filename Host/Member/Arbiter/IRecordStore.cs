namespace ActorEtcd.Host.Member.Arbiter;

/// <summary>
/// Linearizable storage of short texts, where null stands for a missing one. Calls may be concurrent, and block for a
/// limited time. After an exception the outcome is unknown, and the message is meant for the operator.
/// </summary>
internal interface IRecordStore : IDisposable
{
    /// <summary>How often a response has shown that the store was restored or exchanged.</summary>
    int Restores => 0;

    /// <summary>Also fails if the store would refuse a write, because the member could then not claim.</summary>
    string? Read(string name);

    /// <summary>A creation is sent only once, because a late copy could bring back a lost record.</summary>
    /// <returns>The text after the call, replaced or not.</returns>
    string? Swap(string name, string? expected, string replacement);

    void Delete(string name);
}
