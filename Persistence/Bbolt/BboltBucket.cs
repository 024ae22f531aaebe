namespace ActorEtcd.Persistence.Bbolt;

/// <summary>A bucket to be written.</summary>
/// <param name="Name">Its name; never twice in one file.</param>
/// <param name="Items">
/// Its items, in strictly ascending key order. Enumerated twice, once to compute the size of the file and once to
/// write it, and must give the same both times. The bytes of an item must not change until the enumeration ends.
/// </param>
internal sealed record BboltBucket(string Name, IEnumerable<BboltItem> Items)
{
    /// <summary>Replaces the first enumeration if it is cheaper. Of its values, only the lengths are used.</summary>
    public IEnumerable<BboltItem>? Outline { get; init; }
}
