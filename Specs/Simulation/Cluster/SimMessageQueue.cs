using ActorEtcd.Watch;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>A mailbox of one thread. A tap may see, change, split or swallow what is put in.</summary>
public sealed class SimMessageQueue : IMessageQueue, IUnboundedDequeBasedMessageQueueSemantics
{
    internal const int MessagesMax = 2000;

    private readonly SimMember _member;
    private readonly SimTap? _tap;
    private readonly LinkedList<Envelope> _messages = new();

    internal SimMessageQueue(SimMember member, string owner, SimTap? tap)
    {
        _member = member;
        Owner = owner;
        _tap = tap;
    }

    /// <summary>The path of the actor whose messages these are.</summary>
    public string Owner { get; }

    public IEnumerable<object> Messages => _messages.Select(static envelope => envelope.Message);

    public int Count => _messages.Count;

    public bool HasMessages => _messages.Count > 0;

    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        if (_tap is null)
        {
            _messages.AddLast(envelope);
            CheckBound(envelope.Message);
            return;
        }

        foreach (object message in _tap.Pass(envelope.Message, envelope.Sender))
        {
            _messages.AddLast(ReferenceEquals(message, envelope.Message) ? envelope : new Envelope(message, envelope.Sender));
        }

        CheckBound(envelope.Message);
    }

    public void EnqueueFirst(Envelope envelope)
    {
        _messages.AddFirst(envelope);
        CheckBound(envelope.Message);
    }

    public bool TryDequeue(out Envelope envelope)
    {
        if (_messages.First is not { } first)
        {
            envelope = default;
            return false;
        }

        envelope = first.Value;
        _messages.RemoveFirst();
        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out Envelope envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    /// <summary>No mailbox grows with the length of a run, and a watch stream is woken only once.</summary>
    private void CheckBound(object added)
    {
        if (added is Wake ? Messages.OfType<Wake>().Count() > 1 : Count > MessagesMax)
        {
            var (kind, count) = Messages.CountBy(static one => one.GetType().Name).MaxBy(static n => n.Value);
            _member.World.Check(
                false, $"member {_member.Number + 1}: the mailbox of {Owner} holds {count} times {kind}");
        }
    }
}
