namespace ActorEtcd.Raft;

/// <summary>
/// Whether new entries follow commits so closely that they can tell the followers of them. It keeps an account of the guess:
/// one that is wrong costs as much as many that are right earn, so that few commits are told late, whatever clients do.
/// </summary>
internal sealed class CommitPace
{
    /// <summary>Of so many commits at most one waits in vain.</summary>
    public const int MissCost = 100;

    // A stream outlives a few pauses, as those for collections of garbage.
    private const int CreditMax = 4 * MissCost;

    /// <summary>Entries that come within this time follow closely; a commit waits as long for them.</summary>
    public static readonly TimeSpan Closely = TimeSpan.FromMilliseconds(1);

    private TimeSpan? _committedAt;
    private int _credit;

    /// <summary>Whether entries will probably follow the last commit, and their time is not over.</summary>
    public bool ExpectsEntries(TimeSpan now) => _credit >= MissCost && now - _committedAt < Closely;

    public void Committed(TimeSpan now) => _committedAt ??= now;

    public void Appended(TimeSpan now)
    {
        if (_committedAt is { } committedAt)
        {
            _credit = Math.Clamp(_credit + (now - committedAt < Closely ? 1 : -MissCost), 0, CreditMax);
            _committedAt = null;
        }
    }
}
