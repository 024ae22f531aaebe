using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>
/// A plug-in's message to itself: the requests behind it in the mailbox were sent after the store had this revision. When a request
/// leaves the mailbox, the latest revision may already include the purge or recovery that must fence it.
/// </summary>
internal sealed record RevisionSeen(long Revision) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
