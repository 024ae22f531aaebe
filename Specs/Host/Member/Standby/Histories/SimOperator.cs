using System.Globalization;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using Kind = ActorEtcd.Host.Protos.Actoretcdpb.PromoteEvent.Types.Kind;

namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>One <c>etcdctl standby</c> command at a member, run by the real code. It checks each statement of the output.</summary>
internal sealed class SimOperator(StandbyHistory world, SimMember member) : IPromotionOperator, IPromotionSource
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(4);

    private readonly List<string> _output = [];
    private Task _stopping = Task.CompletedTask;
    private bool _sawWritable;

    /// <summary>Whether the source's last response to this command was a refusal of its login.</summary>
    private bool _isRefused;

    /// <summary>The auth revision that a promotion must carry over: the source's at the confirmation, or for a forced one at its fence.</summary>
    private (ulong Revision, TimeSpan At) _usersDue;

    /// <summary>What was true when this command made the standby writable.</summary>
    private (string Loss, bool IsFenced, bool IsUnknowable, long[] Lengthened)? _atPromotion;

    public PromoteRequest Options { get; } = new()
    {
        StepTimeoutMilliseconds = (long)StepTimeout.TotalMilliseconds,
        StopTimeoutMilliseconds = 2000,
        VerifyLimitMilliseconds = 500,
        BumpRevision = 1_000_000,
    };

    public bool StopsSource { get; init; } = true;

    /// <summary>Runs once, just before the first alarm is raised.</summary>
    public Action? BeforeFence { get; set; }

    public bool IsDetaching { get; private set; }

    /// <summary>The source's <see cref="SimCluster.Disarms"/> when it last refused a write of this command; null if it never has.</summary>
    public int? SawFenceAt { get; private set; }

    private SimStandby Cluster => member.Cluster;

    private SimCluster Source => member.Cluster.Source;

    private bool IsSourceStandby => Source.View.Standby is { IsActive: true };

    /// <summary>The standbys that were promoted behind a fence of the source which no operator has removed since.</summary>
    private IEnumerable<SimStandby> Successors => world.Standbys.Where(other => other.Source == Source && other.PromotedAt == Source.Disarms);

    private StandbyCluster Own => new(member.NodeFor(this), member.Follower, StepTimeout, world.Clock);

    /// <returns>The error; null after a success.</returns>
    public Task<string?> PromoteAsync() => CompeteAsync(() => new Promoter(Own, this, this, Options, world.Clock).RunAsync(member.Killed));

    public Task<string?> AbortAsync() => CompeteAsync(async () => Check(await new PromotionAbort(Own, this).RunAsync(only: null, member.Killed)));

    public Task<string?> DetachAsync() => OutcomeAsync(async () =>
    {
        IsDetaching = true;
        Check(await Detachment.RunAsync(Own, member.Killed));
        world.Require(member.AcceptsWrites && Cluster.ClusterId != Cluster.View.Standby!.SourceClusterId, "detached cluster is not independent", _output[0]);
    });

    public Task<string?> StatusAsync() => OutcomeAsync(async () =>
    {
        var status = member.Status;
        var (isComparable, staleness) = (Source == world.Source && world.Source.Restores == 0, world.Source.StalenessAt(status.Revision));
        world.Require(status.IsActive == (Cluster.Phase != StandbyPhase.Promoted), "false metric", $"{status}");
        if (!status.IsActive)
        {
            return;
        }

        var known = staleness < world.Clock.Now - member.StartedAt ? staleness : world.Clock.Now - member.StartedAt;
        world.Require(!isComparable || status.Lag >= known, "false metric", $"{status} is {staleness} behind");
        var wasFenced = Source.IsFenced;
        var problems = await StandbyProblems.ListAsync(status, Own, this, member.Killed);
        var isSound = status.State?.Phase == StandbyPhase.Following && (!isComparable || staleness <= TimeSpan.FromSeconds(10));
        world.Require(problems.Count > 0 || isSound, "status hides a problem", $"{status} is {staleness} behind");
        world.Require(wasFenced || !problems.Exists(ClaimsFence), "status calls a writable source fenced", string.Join('\n', problems));
    });

    /// <summary>Called as this command's entry makes the standby writable.</summary>
    public void Promoted()
    {
        var loss = Cluster.KeysText != Source.KeysText ? $"keys {Cluster.KeysText} instead of {Source.KeysText}"
            : Cluster.LeasesText != Source.LeasesText ? $"leases {Cluster.LeasesText} instead of {Source.LeasesText}"
            : Successors.Any(other => !world.Excuses(SharesAttemptWith(other), Exemption.SharedAttempt))
                ? "another standby has taken over"
            : string.Empty;

        // Nothing reveals what happens to a source after its last response.
        var isUnknowable = SawFenceAt is { } seen ? seen != Source.Disarms : Source.Disarms > 0 && Said("could not check");
        world.Require(Options.Force || IsDetaching || !_isRefused, "promotion goes on after a refused login", Cluster.Name);
        world.Require(QuotaModel.Miscounted(Cluster.Data.Apply().View) is null, "quota use differs from a recount", Cluster.Name);
        long[] lengthened = [.. Cluster.Data.Applier.Leases.Records.Where(static lease => lease.TtlSeconds == StandbyLeases.PlaceholderTtlSeconds).Select(static lease => lease.Id.Value)];
        _atPromotion = (loss, Source.IsFenced, isUnknowable, Source == world.Source ? lengthened : []);
        var hasQuotas = Cluster.View.Quotas.Digest == Source.View.Quotas.Digest;
        var isExact = loss.Length == 0 && Source.IsFenced && hasQuotas;
        if (!Options.Force && !IsDetaching && !isExact && !world.Excuses(isUnknowable, Exemption.UnseenDisarm))
        {
            world.Require(loss.Length == 0, loss.StartsWith("leases", StringComparison.Ordinal) ? "promotion changes a lease" : "promotion loses writes", loss);
            world.Require(Source.IsFenced, "both sides accept writes", Cluster.Name);
            var keepsQuotas = hasQuotas || world.Excuses(Source.IsBehindProxy, Exemption.HiddenQuotas);
            world.Require(keepsQuotas, "promotion changes a quota", Cluster.Name);
        }
    }

    public Task ReportAsync(Kind kind, string text)
    {
        Check(text);
        _usersDue = kind == Kind.Confirm ? (Source.Auth.Revision, world.Clock.Now) : _usersDue;
        if (kind == Kind.StopSource && StopsSource)
        {
            _stopping = StopAsync();
        }

        if (kind == Kind.Done && _atPromotion is var (loss, isFenced, isUnknowable, lengthened))
        {
            bool IsExcused() => world.Excuses(isUnknowable, Exemption.UnseenDisarm);
            var hasEvidence = SawFenceAt is not null;
            world.Require(!ClaimsFence(text) || (hasEvidence && (isFenced || IsExcused())), "promotion calls a writable source fenced", text);
            var deniesLoss = Said("No v3 write was lost") || Said("No v3 key or lease was lost");
            var claimsUsers = world.Source.Restores == 0 && (Options.Force ? Said("No v3 write was lost") : Said("Copying users"));
            world.Require(!claimsUsers || HasDueUsers(), "promotion loses users", text);
            world.Require(!deniesLoss || (hasEvidence && (loss.Length == 0 || IsExcused())), "promotion denies a loss", $"{loss}: {text}");
            world.Require(!Options.Force || deniesLoss || Cluster.View.Revision > Options.BumpRevision, "revisions are used again", text);
            world.Require(lengthened.All(id => Said(id.ToString("x16", CultureInfo.InvariantCulture))), "lease is lengthened without notice", Cluster.LeasesText);
        }

        return Task.CompletedTask;

        async Task StopAsync()
        {
            await world.Clock.PauseAsync(TimeSpan.FromMilliseconds(world.Random.Next(1000)), CancellationToken.None);
            world.Trace($"{Source.Name} is stopped");
            Source.SetUp(false);
        }
    }

    public async Task AwaitAcknowledgementAsync()
    {
        await _stopping;
        await world.Clock.PauseAsync(TimeSpan.FromMilliseconds(world.Random.Next(600)), member.Killed);
    }

    public Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellationToken)
        => CallAsync<IReadOnlyList<AlarmMember>>(() => [.. Source.Data.Applier.Alarms], cancellationToken);

    public Task SetAlarmAsync(AlarmMember alarm, bool isActive, CancellationToken cancellationToken) => CallAsync(
        () =>
        {
            world.Require(!isActive || !IsSourceStandby, "promotion raises an alarm at a standby", Source.Name);
            BeforeFence?.Invoke();
            BeforeFence = null;
            _usersDue = Options.Force ? (Source.Auth.Revision, world.Clock.Now) : _usersDue;
            if (!isActive && world.CopiedAttempts.Contains(alarm.Member.Value % 1_000_000_000))
            {
                // To the other owner of the attempt, this is a disarm.
                Source.CountDisarm();
            }

            var error = Source.Apply(new AlarmRequest(isActive ? AlarmAction.Activate : AlarmAction.Deactivate, alarm.Member, alarm.Alarm));
            if (isActive && alarm.Alarm == AlarmType.Corrupt)
            {
                world.FencedRevisions[alarm.Member.Value % 1_000_000_000] = Source.View.Revision;
            }

            world.Require(Source.IsFenced || !Successors.Any(), "fence of a promoted standby is lifted", Cluster.Name);
            return error;
        },
        cancellationToken);

    public Task<bool> IsStandbyAsync(CancellationToken cancellationToken) => CallAsync(() => IsSourceStandby, cancellationToken);

    public async Task<bool> IsFencedAsync(CancellationToken cancellationToken)
    {
        var (error, disarms) = await CallAsync(() => (Source.Apply(AppliedStore.Delete("standby-fence")), Source.Disarms), cancellationToken);
        _sawWritable = error == EtcdError.None;
        SawFenceAt = error is EtcdError.Corrupt or EtcdError.None ? disarms : throw new PromotionException("the source is a read-only standby");
        return !_sawWritable;
    }

    public Task<(IReadOnlyList<string> Urls, IReadOnlyList<string> Unobserved)> ObserveAsync(CancellationToken cancellationToken)
        => CallAsync<(IReadOnlyList<string>, IReadOnlyList<string>)>(() => ([Source.Name], []), cancellationToken);

    public async Task AwaitStopAsync(IReadOnlyList<string> urls, CancellationToken cancellationToken)
    {
        while (Source.IsUp || Cluster.IsCutOff)
        {
            await world.Clock.PauseAsync(TimeSpan.FromMilliseconds(50), cancellationToken);
        }
    }

    public string DescribeRunning() => Source.Name;

    private static bool ClaimsFence(string text)
        => text.Contains("source is fenced", StringComparison.Ordinal) || text.Contains("neither side accepts", StringComparison.Ordinal);

    private static bool ClaimsSilence(string text)
        => text.Contains("does not respond", StringComparison.Ordinal) || text.Contains("user ID or password; start the source", StringComparison.Ordinal);

    // Either may finish the attempt that both own, whether or not the other has replaced it by a forced one.
    private bool SharesAttemptWith(SimStandby other)
        => Cluster.SharedAttempts.Contains(other.View.Standby!.Attempt) || other.SharedAttempts.Contains(Cluster.View.Standby!.Attempt);

    // etcd 3.4 shows no auth revision, so changes that cancel each other are not copied.
    private bool HasDueUsers()
        => Cluster.Auth.Revision >= _usersDue.Revision || world.Excuses(
            Source.IsOld && Source.Timeline.HadSince(_usersDue.At, Cluster.Auth, withPasswords: true),
            Exemption.UndoneUserChange);

    private bool Said(string text) => _output.Exists(line => line.Contains(text, StringComparison.Ordinal));

    private void Check(string text)
    {
        _output.Add(text);
        world.Trace($"{Cluster.Name} says: {text.Split('\n')[0]}");
        world.Require(!_isRefused || !(ClaimsSilence(text) || ClaimsFence(text)), "refused login is taken for silence", text);
        world.Require(_sawWritable || !text.Contains("The source accepts writes.", StringComparison.Ordinal), "abort claims what it has not seen", text);
    }

    private async Task<string?> CompeteAsync(Func<Task> command)
    {
        Cluster.MayLackRecord |= Cluster.Commands++ > 0;
        var error = await OutcomeAsync(command);
        Cluster.Commands--;
        return error;
    }

    private async Task<string?> OutcomeAsync(Func<Task> command)
    {
        try
        {
            await command();
            return null;
        }
        catch (Exception failure) when (failure is PromotionException or OperationCanceledException)
        {
            world.Trace($"{Cluster.Name} fails: {failure.Message}");
            world.Require(!_isRefused || !ClaimsSilence(failure.Message), "refused login is taken for silence", failure.Message);
            return failure.Message;
        }
    }

    private async Task<T> CallAsync<T>(Func<T> effect, CancellationToken cancellationToken)
    {
        for (var end = world.Clock.Now + StepTimeout; world.Clock.Now < end;)
        {
            try
            {
                var result = await new SimLink.Connection(world, member, cancellationToken)
                    .RoundTripAsync(() => Source.ClusterId == Cluster.View.Standby?.SourceClusterId ? effect() : throw new PromotionException("the source is another cluster"));
                _isRefused = false;
                return result;
            }
            catch (GrpcCallException refusal) when (refusal.Code != StatusCode.Unavailable)
            {
                _isRefused = true;
                throw SourceCluster.Explain(new ClientRpcException(refusal.Code, refusal.Detail));
            }
            catch (GrpcCallException)
            {
                await world.Clock.PauseAsync(TimeSpan.FromMilliseconds(200), cancellationToken);
            }
        }

        throw SourceCluster.Explain(new ClientRpcException(StatusCode.Unavailable, "connection lost") { IsTransient = true });
    }
}
