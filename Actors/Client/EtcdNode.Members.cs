using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Dispatch;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Raft.Health;
using Akka.Actor;

namespace ActorEtcd.Client;

/// <summary>Membership changes. The caller must check that the requester is an administrator.</summary>
public sealed partial class EtcdNode
{
    private const int ChangeAttemptsMax = 5;

    internal QuorumStanding Standing => new(_running.Status);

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
        for (var attempt = 1; ; attempt++)
        {
            var checkedVoters = Settings.StrictReconfigurationCheck ? await CheckChangeAsync(change).ConfigureAwait(false) : 0;
            try
            {
                return await ProposeChangeAsync(change, checkedVoters, credentials).ConfigureAwait(false);
            }
            catch (EtcdException refusal) when (refusal.Error == EtcdError.Unhealthy && attempt < ChangeAttemptsMax)
            {
                // The leader has other voters by now, so the check is repeated for those.
                await LinearizeAsync(isReserved: true).ConfigureAwait(false);
            }
        }
    }

    /// <returns>See <see cref="ConfigurationChange.CheckedVoters"/>. They are read first, so they are never newer than the check.</returns>
    private async ValueTask<ulong> CheckChangeAsync(MemberChange change)
    {
        var voters = ConfigurationChange.Fingerprint(Members.Voters.Select(static voter => voter.Id));
        var check = new Pending<EtcdError>();
        _running.Actors.Members.Tell(new CheckReconfiguration(change, check));
        Refuse(await check.Completion.ConfigureAwait(false));
        return voters;
    }

    private async ValueTask<MembersResult> ProposeChangeAsync(MemberChange change, ulong checkedVoters, Credentials credentials)
    {
        // The change is not authorized when it is applied, and this member may not know yet that auth was enabled. Catching up comes
        // after the strict check, which refuses at once where a read would wait for a quorum.
        if (!credentials.IsInternal)
        {
            await LinearizeAsync(isReserved: true).ConfigureAwait(false);
            await RequireAdminAsync(credentials).ConfigureAwait(false);
        }

        // A change without a member cannot be decoded, so it would get no response until it times out.
        Refuse(change.Id.IsNone ? EtcdError.MemberNotFound : EtcdError.None);

        var requestId = NextRequestId();
        var payload = ConfigurationChangeCodec.Encode(change.ToConfigurationChange(requestId) with { CheckedVoters = checkedVoters });
        var pending = new PendingCommand(requestId, payload, isChange: true) { Caller = credentials.Caller };
        _running.Actors.Requests.Tell(new Submit(pending));
        return (MembersResult)await pending.Completion.ConfigureAwait(false);
    }
}
