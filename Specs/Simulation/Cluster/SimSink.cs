using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>A watch response sink that randomly applies backpressure and requests progress.</summary>
internal sealed class SimSink(SimWorld world, SimWatcher watcher, SimMember member, int runNumber) : IWatchSink
{
    private readonly List<WatchEvent> _fragments = [];
    private bool _isFull;

    public IActorRef Stream { get; set; } = ActorRefs.Nobody;

    public bool IsClosed { get; set; }

    public bool Write(WatchUpdate update)
    {
        if (IsClosed)
        {
            return true;
        }

        world.Trace($"{member.Number + 1} sends to watcher at {watcher.Next}: {update.Events.Count} events under {update.HeaderRevision} {update}");
        foreach (var part in update.FragmentBytes > 0 ? update.Fragments() : [update])
        {
            Take(part);
        }

        update.Events.Dispose();
        if (_isFull)
        {
            return false;
        }

        if (world.Random.Next(12) == 0)
        {
            _isFull = true;
            member.After(runNumber, TimeSpan.FromMilliseconds(world.Random.Next(1, 400)), Drain);
        }
        else if (world.Random.Next(6) == 0)
        {
            Stream.Tell(RequestProgress.Instance, ActorRefs.NoSender);
        }

        return !_isFull;
    }

    public bool HasRoom(long bytes) => world.Random.Next(2) == 0;

    public void Complete() => watcher.Ended();

    private void Take(WatchUpdate update)
    {
        if (update.Created)
        {
            watcher.Created(update.HeaderRevision);
        }
        else if (update.CompactRevision > 0)
        {
            watcher.Compacted(update.CompactRevision);
            watcher.Ended();
        }
        else if (update.Events.IsEmpty)
        {
            watcher.Progressed(update.HeaderRevision);
        }
        else
        {
            _fragments.AddRange(update.Events);
            if (!update.Fragment)
            {
                watcher.Receive(_fragments, update.HeaderRevision);
                _fragments.Clear();
            }
        }
    }

    private void Drain()
    {
        _isFull = false;
        Stream.Tell(SinkDrained.Instance, ActorRefs.NoSender);
    }
}
