namespace ActorEtcd.TestKit;

/// <summary>Hides old revisions from one instance, as a compaction does. Thread-safe.</summary>
/// <remarks>The store keeps them, because a test may read the whole history to judge its application.</remarks>
internal sealed class CompactedHistory
{
    private readonly Lock _gate = new();
    private Func<long> _newest = static () => 0;
    private bool _isCompacting;

    /// <summary>The oldest revision that is left.</summary>
    private long _oldest;

    /// <param name="newest">Returns the store's revision.</param>
    public void CompactOnce(Func<long> newest)
    {
        lock (_gate)
        {
            (_newest, _oldest) = (newest, Math.Max(_oldest, newest()));
        }
    }

    /// <summary>Until <see cref="Heal"/>, only the newest revision is left.</summary>
    /// <inheritdoc cref="CompactOnce" path="/param"/>
    public void KeepCompacting(Func<long> newest)
    {
        lock (_gate)
        {
            (_newest, _isCompacting) = (newest, true);
        }
    }

    public void Heal()
    {
        lock (_gate)
        {
            if (_isCompacting)
            {
                CompactOnce(_newest);
                _isCompacting = false;
            }
        }
    }

    public bool Hides(long revision)
    {
        lock (_gate)
        {
            // A store that the test has rolled back has not had the compaction.
            return revision > 0 && (_isCompacting
                ? revision < _newest()
                : revision < _oldest && PauseGate.IsInInstance && _oldest <= _newest());
        }
    }
}
