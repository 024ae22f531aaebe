using ActorEtcd.Raft.Serving;

namespace ActorEtcd.Specs.Actors.Raft;

/// <summary>Trackers in a known state, for specs of what depends on them.</summary>
internal static class ServingTrackers
{
    /// <summary>Brings it to where <see cref="ServingTracker.Published"/> makes it serve.</summary>
    public static ServingTracker CatchingUp(this ServingTracker tracker)
    {
        tracker.Observe(new CoreMember().State);
        return tracker;
    }

    public static ServingTracker Serving()
    {
        var tracker = new ServingTracker().CatchingUp();
        tracker.Published();
        return tracker;
    }
}
