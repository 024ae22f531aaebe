namespace ActorEtcd.Apply;

/// <summary>
/// Divides the apply actor's time between requests and maintenance. Slices are bounded by time, because a record may be large or on disk.
/// Under light load they are short and followed by a pause, which leaves CPU time and disk bandwidth to requests. Under heavy load each
/// lasts as long as the requests before it, so that maintenance keeps pace with the garbage that they create.
/// </summary>
internal sealed class MaintenancePace
{
    public static readonly TimeSpan SliceMin = TimeSpan.FromMilliseconds(1);
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(4);

    /// <summary>Items between two looks at the clock.</summary>
    private const int StepItems = 16;

    private TimeSpan _applying;

    /// <summary>Whether a pause should follow the last slice.</summary>
    public bool IsPauseDue { get; private set; }

    /// <summary>How long requests have taken since the last slice.</summary>
    public TimeSpan Applying => _applying;

    public void Applied(TimeSpan took) => _applying += took;

    /// <summary>Runs one slice.</summary>
    /// <param name="step">Processes the given number of items, and returns whether the slice may go on.</param>
    public void RunSlice(Func<TimeSpan> clock, Func<int, bool> step)
    {
        var isBusy = _applying > SliceMin;
        var end = clock() + (isBusy ? _applying : SliceMin);
        (_applying, IsPauseDue) = (TimeSpan.Zero, false);
        for (var items = 0; items < ApplySettings.UpkeepItems && step(StepItems); items += StepItems)
        {
            if (clock() >= end)
            {
                IsPauseDue = !isBusy;
                return;
            }
        }
    }
}
