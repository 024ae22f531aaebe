using ActorEtcd.Concurrency;
using ActorEtcd.Host.Member.Api;

namespace ActorEtcd.TestKit;

/// <summary>The faults between one instance's application and its store, and the locks that it holds.</summary>
internal sealed class StoreFaults(int seed) : IStoreFaults
{
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly List<(Bytes Name, Session Session)> _held = [];

    public bool CancelsWatches { get; set; }

    public double ReplyLoss { get; set; }

    public bool DropsReply()
    {
        lock (_gate)
        {
            return ReplyLoss > 0 && _random.NextDouble() < ReplyLoss;
        }
    }

    public void Acquired(Bytes name, Session session)
    {
        lock (_gate)
        {
            _held.RemoveAll(static held => !held.Session.IsActive);
            _held.Add((name.ToArray(), session));
        }
    }

    /// <param name="name">Null for any lock.</param>
    public bool Holds(Bytes? name)
    {
        lock (_gate)
        {
            return _held.Exists(held => held.Session.IsActive && (name is not { } wanted || held.Name == wanted));
        }
    }
}
