using ActorEtcd.Auth;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Messages;
using Akka.Event;
using static ActorEtcd.Host.Member.Standby.SnapshotFetcher;
using static ActorEtcd.Host.Member.Standby.StandbyJobs;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Users and roles. Only a snapshot has their password hashes, so one is fetched when they have changed. Keys wait for them: see
/// <see cref="UsersCover"/>.
/// </summary>
internal sealed class UserCopier(
    IStandbyNode node,
    StandbySettings settings,
    SourceCalls calls,
    SnapshotFetcher snapshots,
    LagTracker lag,
    TimeProvider time,
    Action<LogLevel, string> log)
{
    /// <summary>A shorter wait for the users is ordinary lag.</summary>
    public static readonly TimeSpan UsersWaitReported = TimeSpan.FromSeconds(2);

    /// <summary>Renews the cover before it ends.</summary>
    private static readonly TimeSpan UsersInterval = UsersCover.Window - TimeSpan.FromSeconds(1);

    /// <summary>How often the passwords of etcd 3.4 are copied, whose changes cannot be detected.</summary>
    private static readonly TimeSpan PasswordsInterval = TimeSpan.FromHours(1);

    /// <summary>That of the open watch; null without one.</summary>
    private volatile UsersCover? _cover;
    private volatile SourceWatch? _watch;
    private long _usersPolledAt = time.GetTimestamp();
    private long _usersCopiedAt = time.GetTimestamp();
    private volatile bool _hidesPasswordChanges;
    private volatile bool _hidesUsers;
    private bool? _isSourceStandby;

    /// <summary>For how long this member has held back keys for the source's users.</summary>
    public TimeSpan UsersWait => _cover?.Wait ?? TimeSpan.Zero;

    public long CopiedAt => Volatile.Read(ref _usersCopiedAt);

    private bool AreUsersFrozen => node.Standby is { Phase: StandbyPhase.Promoting };

    private bool MayHaveNewPasswords => _hidesPasswordChanges && (_hidesUsers || !node.Auth.Users.IsEmpty);

    public void WatchOpened(SourceWatch watch) => _watch = watch;

    public UsersCover ReadingBegun() => _cover = new UsersCover(time);

    public void WatchClosed() => (_cover, _watch) = (null, null);

    /// <summary>Gives the cluster the source's users, roles, auth setting and auth revision, unless a promotion has begun.</summary>
    /// <param name="fromSnapshot">Fetch a snapshot even if no change is visible.</param>
    /// <returns>False if a promotion has prevented it.</returns>
    public async Task<bool> SyncUsersAsync(bool fromSnapshot, CancellationToken cancellationToken)
    {
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        return !AreUsersFrozen
            && ((!fromSnapshot && await ShowsNoDifferenceAsync(cancellationToken).ConfigureAwait(false))
                || await CopyUsersAsync(cancellationToken).ConfigureAwait(false) is not null);
    }

    /// <summary>Whether the source's API proves that this member has its users, roles and passwords.</summary>
    public async Task<bool> HasSourceUsersAsync(CancellationToken cancellationToken)
        => await ShowsNoDifferenceAsync(cancellationToken).ConfigureAwait(false) && !MayHaveNewPasswords;

    public bool AreUsersDue() => calls.FollowedRevision > 0
        && time.GetElapsedTime(_usersPolledAt) > (_cover is { IsCompared: false } or { Wait: not null } ? PollInterval : UsersInterval);

    public bool ArePasswordsDue() => MayHaveNewPasswords && calls.FollowedRevision > 0
        && time.GetElapsedTime(CopiedAt) > PasswordsInterval;

    public async Task FollowUsersAsync(CancellationToken cancellationToken)
    {
        // Taken first: what is read before a watch is opened may be of a source that has been restored since.
        var cover = _cover;
        await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
        var isFirst = cover is { IsCompared: false };
        if (isFirst || _isSourceStandby is null)
        {
            _isSourceStandby = await calls.OnSourceAsync(static source => source.IsStandbyAsync(), cancellationToken).ConfigureAwait(false);
        }

        var start = time.GetTimestamp();
        var revision = await CompareUsersAsync(isFirst, cancellationToken).ConfigureAwait(false)
            ?? (AreUsersFrozen ? null : await CopyUsersAsync(cancellationToken).ConfigureAwait(false));
        if (revision is { } covered)
        {
            cover?.Extend(start, covered);
        }

        _usersPolledAt = time.GetTimestamp();
    }

    /// <summary>Refuses anonymous clients from now on. Call it on any sign that the source has auth enabled.</summary>
    public async Task RequireLoginAsync(CancellationToken cancellationToken)
    {
        if (node.Auth is not { IsEnabled: false } open || node.Standby is not { Phase: StandbyPhase.Following })
        {
            return;
        }

        try
        {
            Bytes interim = AuthStateCodec.Encode(InterimUsers.Of(open));
            await node.SubmitAsync(
                    new StandbyRequest.Users(open.Revision, WasEnabled: false, interim), cancellationToken)
                .ConfigureAwait(false);
            log(LogLevel.WarningLevel, "standby: the source has enabled auth, so clients must log in here too");
        }
        catch (EtcdException)
        {
            // Another member was first, or the next sign repeats this.
        }
    }

    /// <summary>Holds back events up to the revision, which have just arrived, until they are covered.</summary>
    /// <returns>False if the cluster has stopped following instead.</returns>
    public async ValueTask<bool> AwaitUsersAsync(UsersCover cover, long revision, RevisionWriter writer, CancellationToken cancellationToken)
    {
        var (receivedAt, isReported) = (time.GetTimestamp(), false);
        long? askedAt = null;
        while (!cover.Admits(revision, receivedAt))
        {
            _watch?.ReadAhead();
            await writer.FlushAsync().ConfigureAwait(false);
            if (node.Standby is not { IsFollowing: true })
            {
                return false;
            }

            // Not left to the job that follows the users, which may be in a long download.
            if (AreUsersFrozen && (askedAt is not { } last || time.GetElapsedTime(last) > RetryInterval))
            {
                await CoverToFenceAsync(cover, cancellationToken).ConfigureAwait(false);
                askedAt = time.GetTimestamp();
                continue;
            }

            if (!isReported && cover.Wait > UsersWaitReported)
            {
                isReported = true;
                log(LogLevel.WarningLevel, $"standby: keys wait for the source's users to be compared or copied, after revision {writer.Revision}");
            }

            await time.PauseAsync(Tick, cancellationToken).ConfigureAwait(false);
        }

        if (revision >= lag.SourceRevision)
        {
            cover.CaughtUp();
        }

        if (isReported)
        {
            log(LogLevel.InfoLevel, "standby: keys are copied again");
        }

        return true;
    }

    private async Task<bool> ShowsNoDifferenceAsync(CancellationToken cancellationToken)
        => await CompareUsersAsync(isFirst: true, cancellationToken).ConfigureAwait(false) is not null;

    private async Task CoverToFenceAsync(UsersCover cover, CancellationToken cancellationToken)
    {
        try
        {
            cover.Extend(comparedAt: null, await FencedRevisionAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (ClientRpcException)
        {
            // The polls report it. The watch stays open, because it has events that a new one would have to fetch again.
        }
    }

    /// <param name="isFirst">Whether the source may have been restored since its users were last compared or copied.</param>
    /// <returns>A revision that the source had reached before it showed this member's users; null if a snapshot must decide.</returns>
    private async Task<long?> CompareUsersAsync(bool isFirst, CancellationToken cancellationToken)
    {
        // After a restore, an equal auth revision does not mean equal users. A standby passes one on without closing its watches.
        var lists = isFirst || _isSourceStandby != false || InterimUsers.AreInForce(node.Auth);
        var (revision, theirs) = await calls.OnSourceAsync(
            async source => (source.Header.Revision, await SourceUsers.ReadAsync(source, lists, settings.HasCertificate).ConfigureAwait(false)),
            cancellationToken).ConfigureAwait(false);
        if (theirs.IsEnabled)
        {
            // The download of its users may take minutes.
            await RequireLoginAsync(cancellationToken).ConfigureAwait(false);
        }

        var hidesUsers = theirs is { IsUnreadable: true, Revision: null };
        if (hidesUsers && !_hidesUsers)
        {
            log(LogLevel.WarningLevel, "standby: the source's users and roles cannot be listed, so their changes are copied only hourly; delete those whose names are not UTF-8");
        }

        (_hidesPasswordChanges, _hidesUsers) = (theirs.Revision is null, hidesUsers);

        // A list stays unreadable, so a snapshot takes its place only once.
        // Interim users may have the source's auth revision.
        var own = node.Auth;
        var needsList = (isFirst && theirs.IsUnreadable) || (!lists && InterimUsers.AreInForce(own));
        return theirs.Matches(own) && !needsList ? revision : null;
    }

    /// <summary>A promotion copies no users, but must be able to drain the source up to its own fence.</summary>
    /// <returns>The source's revision behind the fence of the running attempt; 0 if there is no such fence.</returns>
    public Task<long> FencedRevisionAsync(CancellationToken cancellationToken) => calls.OnSourceAsync(
        async source =>
        {
            var alarms = SourceCluster.AlarmsOf(await source.CallAsync(EtcdMethods.Alarm, new Protos.Etcdserverpb.AlarmRequest()).ConfigureAwait(false));
            return node.Standby is { Phase: StandbyPhase.Promoting } state && Fence.IsAmong(alarms, (ulong)state.Nonce, state.Attempt) ? source.Header.Revision : 0;
        },
        cancellationToken);

    /// <returns>The revision of the snapshot whose users are in force; null if a promotion has prevented that.</returns>
    private Task<long?> CopyUsersAsync(CancellationToken token) => CopyUsersAsync(_watch, token);

    /// <param name="watch">The watch that was open before the snapshot was requested.</param>
    private Task<long?> CopyUsersAsync(SourceWatch? watch, CancellationToken cancellationToken)
        => snapshots.WithSnapshotAsync<long?>(
        async snapshot =>
        {
            // A restored source may have users again that were deleted since.
            var comparison = await snapshots.CompareRecordsAsync(snapshot, cancellationToken).ConfigureAwait(false);
            var different = comparison.DifferentRevision;
            var reason = different is null ? DoubtOf(snapshot, comparison) : DiffersAt(different.Value);
            var showsRestore = different is not null
                || snapshot.LaterBump is not null
                || HasOlderUsers(snapshot);
            if (reason is null
                || (!showsRestore && watch is not null
                    && await watch.IsUnbrokenAsync(cancellationToken).ConfigureAwait(false)))
            {
                return await SetUsersAsync(snapshot, cancellationToken).ConfigureAwait(false) ? snapshot.Database.Revision : null;
            }

            // The watch may have the events that settle a doubt, but not if they wait for these users.
            // A watch that was opened after the request for this snapshot counts at the next attempt.
            var waitsForUsers = watch == _watch && _cover?.Wait is not null;
            if (waitsForUsers && calls.FollowedRevision == snapshot.ViewBefore.Revision && !AreUsersFrozen)
            {
                await calls.DivergeAsync(reason, cancellationToken).ConfigureAwait(false);
            }

            throw new StandbyException($"its users are not copied, because {reason}");
        },
        cancellationToken);

    // A proxy keeps a watch connected through a restore of its members.
    private static bool HasOlderUsers(Snapshot snapshot)
    {
        // Enabling auth is the only change that keeps the auth revision.
        var (theirs, before) =
            (InterimUsers.CopiedIn(snapshot.Database.Auth), InterimUsers.CopiedIn(snapshot.UsersBefore));
        var unchanged = before.WithEnabled(before.IsEnabled || theirs.IsEnabled, before.Revision);
        return theirs.Revision <= before.Revision
            && (Bytes)AuthStateCodec.Encode(theirs) != (Bytes)AuthStateCodec.Encode(unchanged);
    }

    /// <returns>False if they differ and a promotion has prevented the change.</returns>
    public async Task<bool> SetUsersAsync(Snapshot snapshot, CancellationToken cancellationToken)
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

        await CopyDeclarationsAsync(snapshot, theirs, cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _usersCopiedAt, time.GetTimestamp());
        return !isFrozen || IsInForce();

        bool IsInForce() => theirs.Span.SequenceEqual(AuthStateCodec.Encode(node.Auth));
    }

    // After a promotion, this record keeps an outdated auth file from undoing the source's changes.
    private async Task CopyDeclarationsAsync(Snapshot snapshot, Bytes theirUsers, CancellationToken cancellationToken)
    {
        var (auth, record) = (node.Auth, snapshot.Database.ReadDeclarations());
        if (record == auth.Declarations || theirUsers != AuthStateCodec.Encode(auth))
        {
            return;
        }

        try
        {
            var request = new DeclareUsersRequest(auth.Revision, auth.DeclarationsDigest, record);
            await node.DeclareAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.AuthOldRevision)
        {
            // Another member has just copied users or their record.
        }
    }
}
