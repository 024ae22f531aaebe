#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Options of a watch.</summary>
public sealed record EtcdWatchOptions
{
    public static readonly EtcdWatchOptions Default = new();

    /// <summary>The first revision to deliver; 0 for changes after the call.</summary>
    public long FromRevision { get; init; }

    /// <summary>Whether events include the entry before the change.</summary>
    public bool WithPrevious { get; init; }
}
