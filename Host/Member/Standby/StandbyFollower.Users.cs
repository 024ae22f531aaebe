using ActorEtcd.Auth;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby;

/// <content>Users and roles. Only a snapshot has their password hashes, so one is fetched when they have changed.</content>
internal sealed partial class StandbyFollower
{
    /// <summary>How often the passwords of etcd 3.4 are copied, whose changes cannot be detected.</summary>
    private static readonly TimeSpan PasswordsInterval = TimeSpan.FromHours(1);

    private long _usersCopiedAt = time.GetTimestamp();
    private volatile bool _hidesPasswordChanges;

    private bool AreUsersFrozen => node.Standby is { Phase: StandbyPhase.Promoting };

    /// <summary>Gives the cluster the source's users, roles, auth setting and auth revision, unless a promotion has begun.</summary>
    /// <param name="fromSnapshot">Fetch a snapshot even if no change is visible.</param>
    /// <returns>False if a promotion has prevented it.</returns>
    public async Task<bool> SyncUsersAsync(bool fromSnapshot, CancellationToken cancellationToken)
    {
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        if (AreUsersFrozen)
        {
            return false;
        }

        if (!fromSnapshot && await HasSourceUsersAsync(cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        return await WithSnapshotAsync(
            async snapshot =>
            {
                // A restored source may have users again that were deleted since. A doubt is the watch's to settle: it may have the missing events.
                var comparison = await CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
                return (comparison.DifferentRevision is { } different ? DiffersAt(different) : DoubtOf(snapshot, comparison)) is { } reason
                    ? throw new StandbyException($"its users are not copied, because {reason}")
                    : await SetUsersAsync(snapshot, cancellationToken).ConfigureAwait(false);
            },
            cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether the source's API shows no difference from this member's users and roles.</summary>
    public async Task<bool> HasSourceUsersAsync(CancellationToken cancellationToken)
    {
        var theirs = await OnSourceAsync(client, source => SourceUsers.ReadAsync(source, settings.HasCertificate), cancellationToken).ConfigureAwait(false);
        _hidesPasswordChanges = theirs.Revision is null;
        return theirs.Matches(node.Auth);
    }

    private Task<bool> FollowUsersAsync(CancellationToken cancellationToken) => SyncUsersAsync(
        fromSnapshot: _hidesPasswordChanges && !node.Auth.Users.IsEmpty && time.GetElapsedTime(Volatile.Read(ref _usersCopiedAt)) > PasswordsInterval,
        cancellationToken);

    /// <returns>False if they differ and a promotion has prevented the change.</returns>
    private async Task<bool> SetUsersAsync(Snapshot snapshot, CancellationToken cancellationToken)
    {
        Bytes theirs = AuthStateCodec.Encode(snapshot.Database.Auth);
        var isFrozen = AreUsersFrozen;
        try
        {
            if (!isFrozen && !IsInForce())
            {
                var before = snapshot.UsersBefore;
                await node.SubmitAsync(new StandbyRequest.Users(before.Revision, before.IsEnabled, theirs), cancellationToken).ConfigureAwait(false);
            }
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.StandbyConflict && IsInForce())
        {
            // Another member has just copied the same users.
        }

        Volatile.Write(ref _usersCopiedAt, time.GetTimestamp());
        return !isFrozen || IsInForce();

        bool IsInForce() => theirs.Span.SequenceEqual(AuthStateCodec.Encode(node.Auth));
    }
}
