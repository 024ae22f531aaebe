using System.Net;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// A member never serves a second history while evidence of the first is within its reach. A member that founds a
/// cluster, or has never had a peer, needs the consent of no earlier member, so Raft cannot stop it in time.
/// </summary>
internal static class FirstHistoryCheck
{
    /// <returns>Null if nothing speaks against the decision.</returns>
    public static StartDecision.Refuse? Refusal(
        StartupSettings settings,
        DirectoryState state,
        StartDecision decision,
        IEnumerable<PeerMemberList> responses,
        StartEvidence evidence)
    {
        var (paths, urls) = (Refusals.PathsOf(settings), string.Join(',', settings.GivenPeerUrls()));
        var listed = settings.ForceNewCluster ? [] : responses.Where(peer => IsListed(settings, peer)).ToArray();
        var caller = FoundsAlone(settings, state, decision) ? evidence.Caller?.ToString() : null;
        var founded = decision switch
        {
            StartDecision.Bootstrap first => first.Members.ClusterId,
            StartDecision.Restart when IsStillFounding(settings, state) => state.ClusterId,
            _ => null,
        };
        var problem = decision switch
        {
            StartDecision.Bootstrap when evidence.OwnData is { } path => DirectoryProblems.DataNearby(paths.Data, path),
            StartDecision.Bootstrap when caller is not null => JoinProblems.Dialed(paths.Data, caller),
            _ when founded is { } id && Array.Find(listed, peer => RunsAlone(peer, id)) is { } peer
                => JoinProblems.PeerRunsAlone(paths, peer.Url, settings.Name, urls),

            // Founders that have started earlier may have begun that backup.
            StartDecision.Bootstrap first when evidence.Backup is { } url && !listed.Any(peer => IsOf(peer, first))
                => JoinProblems.BackedUp(paths.Data, url),
            StartDecision.Restart when caller is not null => JoinProblems.RestoredAlone(paths, caller),
            StartDecision.Restart when Array.Find(listed, peer => IsRival(peer, state)) is { } peer
                => JoinProblems.RanAlone(paths, peer.Url, settings.Name, urls),
            _ => null,
        };

        // Entry scripts take that flag as the sign to empty the directory and join, so a member with data never has it.
        var isOtherCluster = decision is StartDecision.Bootstrap && evidence.OwnData is null
            && (evidence.Backup is null || caller is not null);
        return problem is null ? null : new(problem) { IsOtherCluster = isOtherCluster };
    }

    /// <summary>
    /// Whether the member must first give the peers of an earlier cluster the time to dial it. Its settings need not
    /// name any of them. No other machine dials a loopback URL.
    /// </summary>
    public static bool AwaitsCallers(StartupSettings settings, DirectoryState state, StartDecision decision) =>
        FoundsAlone(settings, state, decision) && !settings.GivenPeerUrls().All(IsLocal);

    /// <summary>Whether peers that start at the same time can contradict the member once they listen.</summary>
    public static bool MayHaveRivals(StartupSettings settings, DirectoryState state) =>
        (state.WasAlwaysAlone || IsStillFounding(settings, state))
        && settings.InitialCluster.Keys.Any(name => name != settings.Name);

    // A founder writes its directory before it listens, and a supervisor restarts one that was refused afterwards.
    private static bool IsStillFounding(StartupSettings settings, DirectoryState state) =>
        !settings.IsJoining && state is { HasNeverServed: true, HasLostLog: false, Known.Members.Count: > 1 };

    private static bool FoundsAlone(StartupSettings settings, DirectoryState state, StartDecision decision) =>
        decision switch
        {
            StartDecision.Bootstrap first => first.Members.Members.Count == 1,

            // The members file can lag, so the log must agree that no member was added.
            StartDecision.Restart => !settings.ForceNewCluster
                && state is { IsNewClusterOfOne: true, WasAlwaysAlone: true }
                    and ({ HasEntries: false } or { SoleVoter.Learners.Length: 0 }),
            _ => false,
        };

    private static bool IsListed(StartupSettings settings, PeerMemberList peer) =>
        settings.InitialCluster.Any(member => member.Key != settings.Name && member.Value.Contains(peer.Url));

    private static bool RunsAlone(PeerMemberList peer, ulong ownCluster) =>
        peer.Members.Length == 1 && peer.ClusterId != ownCluster;

    private static bool IsOf(PeerMemberList peer, StartDecision.Bootstrap first) =>
        peer.ClusterId == first.Members.ClusterId;

    // Members that first ran with the default peer URL have the same member id and cluster id.
    private static bool IsRival(PeerMemberList peer, DirectoryState state) => state.WasAlwaysAlone
        && (peer.ClusterId != state.ClusterId
            || (peer.Members is [var only] && only.Id == state.Self && peer.Removed.IsEmpty));

    // A name is not resolved, because a machine can have a loopback address for the name by which others reach it.
    public static bool IsLocal(string text) => PeerUrl.Parse(text) is not { } url
        || url.Host is "localhost" or "0.0.0.0"
        || (IPAddress.TryParse(url.Host, out var address) && IPAddress.IsLoopback(address));
}
