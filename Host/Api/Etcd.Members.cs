using System.Collections.Immutable;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Members;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

// Membership. With auth enabled, a remote client needs the role root to change it.
public abstract partial class Etcd
{
    /// <summary>A cluster refuses changes until its members have been connected for five seconds.</summary>
    private static readonly TimeSpan ReconfigurationTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ReconfigurationPause = TimeSpan.FromMilliseconds(250);

    /// <summary>Reads the members of the cluster. The read is linearizable.</summary>
    /// <returns>The members in the order of their IDs. One that has never started has no name.</returns>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public Task<ImmutableArray<Member>> MembersAsync(CancellationToken cancellationToken = default)
        => DirectStore.Telemetry.RunAsync<ImmutableArray<Member>>("member_list", () => new(Backend.MembersAsync(cancellationToken))).AsTask();

    /// <summary>Adds a member to the cluster. Repeating the call for the same member changes nothing.</summary>
    /// <remarks>A voter counts towards the quorum at once, so it is refused in a cluster of one, and while another voter has never started.</remarks>
    /// <param name="name">The name that the member will start with.</param>
    /// <param name="peerUrl">Where the other members reach it, such as <c>http://10.0.0.4:2380</c>.</param>
    /// <param name="asLearner">Adds it without a vote, to be promoted later; see <see cref="EtcdOptions.AutoPromoteLearners"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The member may still be added.</param>
    /// <returns>The <see cref="EtcdOptions.InitialCluster"/> to start it with, together with <see cref="EtcdOptions.JoinsExistingCluster"/>.</returns>
    /// <exception cref="ArgumentException">The name is empty or contains <c>,</c> or <c>=</c>, or the URL is not a peer URL.</exception>
    /// <exception cref="InvalidOperationException">The embedded node runs alone, without a peer listener.</exception>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.MemberExist"/> or <see cref="EtcdError.PeerURLExist"/>: another member has the name or the URL.
    /// <see cref="EtcdError.MemberNotEnoughStarted"/> or <see cref="EtcdError.Unhealthy"/>: the change would endanger the quorum.
    /// After a timeout the outcome is unknown; call again.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<string> AddMemberAsync(string name, string peerUrl, bool asLearner = false, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        if (name.AsSpan().ContainsAny(',', '='))
        {
            throw new ArgumentException("A member name cannot contain ',' or '='.", nameof(name));
        }

        var url = (peerUrl.Contains(',', StringComparison.Ordinal) ? null : PeerUrl.Parse(peerUrl))?.ToString()
            ?? throw new ArgumentException("Expected one peer URL, such as http://10.0.0.4:2380.", nameof(peerUrl));
        var all = await ReconfigureAsync("member_add", AddAsync, cancellationToken).ConfigureAwait(false);
        return string.Join(',', all.SelectMany(static member => member.PeerUrls, (member, listed) => $"{NameOf(member)}={listed}"));

        async Task<ImmutableArray<Member>> AddAsync(ImmutableArray<Member> members)
        {
            var added = members.FirstOrDefault(member => member.PeerUrls.Contains(url));
            return added is { Name.Length: > 0 } && added.Name != name ? throw new EtcdException(EtcdError.PeerURLExist)
                : members.Any(member => member.Name == name && member.Id != added?.Id) ? throw new EtcdException(EtcdError.MemberExist)
                : added is not null ? members
                : !asLearner && RiskOfVoter(members) is { } risk ? throw new EtcdException(EtcdError.MemberNotEnoughStarted, risk)
                : await Backend.AddMemberAsync(url, asLearner, cancellationToken).ConfigureAwait(false);
        }

        string NameOf(Member member) => member.PeerUrls.Contains(url) ? name : member.Name.Length > 0 ? member.Name : member.Id.ToString();
    }

    /// <summary>Removes a member, running or not, from the cluster for good. Its data directory must not be used again.</summary>
    /// <remarks>The embedded node of a removed member fails, and its application keeps running.</remarks>
    /// <param name="member">Its name, its peer URL, or its ID in hexadecimal.</param>
    /// <param name="cancellationToken">Cancels the wait. The member may still be removed.</param>
    /// <returns>True if it was removed; false if the cluster has no such member.</returns>
    /// <exception cref="ArgumentException">
    /// The argument is empty, matches several members, or is a name that may belong to a member that has never started.
    /// </exception>
    /// <exception cref="EtcdException">
    /// <see cref="EtcdError.MemberNotEnoughStarted"/> or <see cref="EtcdError.Unhealthy"/>: the change would endanger the quorum.
    /// After a timeout the outcome is unknown; call again.
    /// </exception>
    /// <exception cref="NodeFailedException">The local node has failed.</exception>
    public async Task<bool> RemoveMemberAsync(string member, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(member);
        var url = PeerUrl.Parse(member)?.ToString() ?? member;
        MemberId? found = null;
        try
        {
            return await ReconfigureAsync("member_remove", RemoveAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (NodeFailedException) when (found is { } id && Backend is IEmbeddedBackend embedded && embedded.WasRemovedAs(id))
        {
            // A member that retires itself may stop before it has applied the change.
            return true;
        }

        // A retry goes by the ID, so it cannot remove a successor with the same name.
        async Task<bool> RemoveAsync(ImmutableArray<Member> members)
        {
            Member[] matches = [.. members.Where(one => found is { } id ? one.Id == id : one.Name == member || one.PeerUrls.Contains(url) || one.Id.ToString() == member)];
            if (matches.Length > 1)
            {
                throw new ArgumentException("Several members have this name; pass the peer URL.", nameof(member));
            }

            if (matches is [] && found is null && PeerUrl.Parse(member) is null && members.FirstOrDefault(static one => one.Name.Length == 0) is { } unnamed)
            {
                throw new ArgumentException(
                    $"No member has this name. The one at {unnamed.PeerUrls[0]} has never started and has none yet; pass its peer URL.", nameof(member));
            }

            if (matches is [var match])
            {
                found = match.Id;
                await Backend.RemoveMemberAsync(match.Id, cancellationToken).ConfigureAwait(false);
            }

            return found is not null;
        }
    }

    // The servers allow both cases, in which a wrong URL costs the quorum now or at the next failure.
    private static string? RiskOfVoter(ImmutableArray<Member> members) => members.Where(static member => !member.IsLearner).ToArray() switch
    {
        [_] => "a cluster of one would be unavailable until the new voter runs; add it as a learner, and promote it when it has caught up",
        var voters when Array.Find(voters, static voter => voter.Name.Length == 0) is { } unstarted
            => $"the voter at {unstarted.PeerUrls[0]} has never started; start it or remove it first",
        _ => null,
    };

    // Each attempt starts from the member list, so it is safe after an unknown outcome.
    private ValueTask<T> ReconfigureAsync<T>(string operation, Func<ImmutableArray<Member>, Task<T>> change, CancellationToken cancellationToken)
        => DirectStore.Telemetry.RunAsync(operation, async () =>
        {
            var started = SessionTime.GetTimestamp();
            var mayHaveBeenApplied = false;
            while (true)
            {
                try
                {
                    return await change(await Backend.MembersAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
                }
                catch (EtcdException failure)
                    when (MayPass(failure) && SessionTime.GetElapsedTime(started) < ReconfigurationTimeout)
                {
                    mayHaveBeenApplied |= failure.MayHaveBeenApplied;
                    await SessionTime.DelayAsync(ReconfigurationPause, cancellationToken).ConfigureAwait(false);
                }
                catch (EtcdException refusal) when (mayHaveBeenApplied && !refusal.MayHaveBeenApplied)
                {
                    throw refusal.WithUnknownOutcome();
                }
            }

            bool MayPass(EtcdException failure) => failure.IsTransient || failure.Error == EtcdError.MemberNotFound
                || (failure.Error == EtcdError.Stopped && !_terminated.IsCancellationRequested);
        });
}
