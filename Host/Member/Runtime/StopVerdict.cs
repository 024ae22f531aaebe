using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Runtime;

internal enum StopOutcome
{
    Unsafe,
    Safe,

    /// <summary>The request does not identify exactly one member, so waiting will not help.</summary>
    NoSuchMember,
}

/// <summary>Whether a member can stop without a loss of quorum, and why.</summary>
/// <param name="Member">Null if it could not be identified.</param>
internal sealed record StopVerdict(StopOutcome Outcome, ActorEtcd.Members.Member? Member, string Reason);
