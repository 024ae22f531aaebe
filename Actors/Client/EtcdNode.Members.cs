using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>Membership changes. The caller must check that the requester is an administrator.</summary>
public sealed partial class EtcdNode
{
    /// <summary>Adds a member; it has no name until it runs.</summary>
    public ValueTask<MembersResult> MemberAddAsync(Member member)
        => ReconfigureAsync(new MemberChange.Add(member, Settings.LearnersMax));

    public ValueTask<MembersResult> MemberRemoveAsync(MemberId id)
        => ReconfigureAsync(new MemberChange.Remove(id));

    public ValueTask<MembersResult> MemberUpdateAsync(MemberId id, ImmutableArray<string> peerUrls)
        => ReconfigureAsync(new MemberChange.Update(id, peerUrls));

    /// <summary>Promotes a learner that has nearly caught up with the leader.</summary>
    public ValueTask<MembersResult> MemberPromoteAsync(MemberId id)
        => ReconfigureAsync(new MemberChange.Promote(id));

    private ValueTask<MembersResult> ReconfigureAsync(MemberChange change) => ReconfigureAsync(change, Credentials.Internal);

    /// <summary>Makes a change for a remote client, who must be root according to the current users.</summary>
    internal async ValueTask<MembersResult> ReconfigureAsync(MemberChange change, Credentials credentials)
    {
        RefuseWithoutSourceUsers();
        if (Settings.StrictReconfigurationCheck)
        {
            var check = new Pending<EtcdError>();
            _running.Actors.Members.Tell(new CheckReconfiguration(change, check));
            var error = await check.Completion.ConfigureAwait(false);
            if (error != EtcdError.None)
            {
                throw new EtcdException(error);
            }
        }

        // The change is not authorized when it is applied, and this member may not know yet that auth was enabled. Catching up comes
        // after the check above, which refuses at once where a read would wait for a quorum.
        if (!credentials.IsInternal)
        {
            await LinearizeAsync(isReserved: true).ConfigureAwait(false);
            await RequireAdminAsync(credentials).ConfigureAwait(false);
        }

        var requestId = NextRequestId();
        var payload = ConfigurationChangeCodec.Encode(change.ToConfigurationChange(requestId));
        var pending = new PendingCommand(requestId, payload, isChange: true) { Caller = credentials.Caller };
        _running.Actors.Requests.Tell(new Submit(pending));
        return (MembersResult)await pending.Completion.ConfigureAwait(false);
    }
}
