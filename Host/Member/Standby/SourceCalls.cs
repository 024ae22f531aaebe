using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Every call to the source passes here, so that none trusts a source with another history.</summary>
/// <param name="client">For short calls.</param>
internal sealed class SourceCalls(IStandbyNode node, ISourceClient client)
{
    public const string OtherCluster = "the source has cluster id";

    private volatile bool _mayResume;

    /// <summary>The highest revision that this process has seen at the source, whatever its history was.</summary>
    public long HighestRevision { get; private set; }

    /// <summary>A new leader checks once whether an earlier divergence still holds.</summary>
    public bool MayResume { get => _mayResume; set => _mayResume = value; }

    /// <summary>The revision up to which this member is known to have the source's history; 0 if it has none, or another.</summary>
    public long FollowedRevision => node.View is { Standby.Phase: StandbyPhase.Following or StandbyPhase.Promoting } view ? view.Revision : 0;

    public Task<T> OnSourceAsync<T>(Func<SourceMember, Task<T>> work, CancellationToken cancellationToken)
        => OnSourceAsync(client, work, cancellationToken);

    /// <summary>Runs the work on a member of the source, after checking that it is the right cluster and has not lost revisions.</summary>
    public Task<T> OnSourceAsync<T>(ISourceClient through, Func<SourceMember, Task<T>> work, CancellationToken cancellationToken)
    {
        // Read first: the source has committed every revision that is here before the call.
        var view = node.View;
        var (state, revision) = (view.Standby, view.Revision);
        return SourceMember.AttemptAsync(through, CheckedAsync, cancellationToken);

        async Task<T> CheckedAsync(SourceMember source)
        {
            var header = source.Header;
            if (node.Members.Find(new MemberId(header.MemberId)) is not null
                && OwnCluster.HasSent(node.Members, await source.CallAsync(EtcdMethods.MemberList, new()).ConfigureAwait(false)))
            {
                throw new StandbyException(OwnCluster.Refusal);
            }

            HighestRevision = Math.Max(HighestRevision, header.Revision);
            var reason = state is null || state.Phase == StandbyPhase.Loading ? null
                : header.ClusterId != state.SourceClusterId ? $"{OtherCluster} {header.ClusterId:x}, not {state.SourceClusterId:x}"
                : header.Revision < revision ? $"the source is at revision {header.Revision}, behind this cluster's {revision}; it was restored or has lost data"
                : null;
            if (reason is null)
            {
                return await work(source).ConfigureAwait(false);
            }

            // A wrong flag on another member must not stop the cluster.
            if (node.IsLeader)
            {
                await DivergeAsync(reason, cancellationToken).ConfigureAwait(false);
            }

            throw new StandbyException(reason);
        }
    }

    /// <summary>Only updates <see cref="HighestRevision"/>, so it accepts a source with another history.</summary>
    public Task ObserveAsync(CancellationToken cancellationToken) => SourceMember.AttemptAsync(
        client,
        source => Task.FromResult(HighestRevision = Math.Max(HighestRevision, source.Header.Revision)),
        cancellationToken);

    public async Task DivergeAsync(string reason, CancellationToken cancellationToken)
    {
        _mayResume = false;
        if (node.Standby is { IsFollowing: true })
        {
            await node.SubmitAsync(new StandbyRequest.Diverge(reason), cancellationToken).ConfigureAwait(false);
        }
    }
}
