namespace ActorEtcd.Host.Backup.Merging;

/// <summary>Which log objects are merged, and when.</summary>
internal sealed record MergePolicy
{
    /// <summary>A run is merged once its end is this old. A short retention thus pays nothing for merging.</summary>
    public TimeSpan Age { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The least time between two passes.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The most content that a merged object has.</summary>
    public int ObjectBytes { get; init; } = 4 << 20;

    /// <summary>An object of this stored size is left as it is: its transfer takes longer than its request.</summary>
    public long LargeBytes { get; init; } = 256 << 10;

    /// <summary>Fewer adjacent small objects are left alone, so that a listing shows a merged run to be done.</summary>
    public int ObjectsMin { get; init; } = 8;

    /// <summary>A pass begins no further run after it has read this many objects, which spreads the work on an old archive.</summary>
    public int ObjectsPerPass { get; init; } = 50_000;
}
