namespace ActorEtcd.Store;

/// <summary>Follows how many changes the largest leaf of an index has, rounded down, with a histogram.</summary>
internal sealed class LargestLeaf
{
    private const int BucketChanges = 2048;

    // Invariant: the last bucket is not empty, unless it is the first, whose count is not used.
    private readonly List<int> _leaves = [0];

    public long Changes => (_leaves.Count - 1L) * BucketChanges;

    /// <summary>A leaf's number of changes has changed. A leaf that does not exist has none.</summary>
    public void Resize(int before, int after)
    {
        var (from, to) = (before / BucketChanges, after / BucketChanges);
        if (from == to)
        {
            return;
        }

        while (_leaves.Count <= to)
        {
            _leaves.Add(0);
        }

        _leaves[from]--;
        _leaves[to]++;
        while (_leaves is [_, .., 0])
        {
            _leaves.RemoveAt(_leaves.Count - 1);
        }
    }
}
