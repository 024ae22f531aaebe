using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Problems;
using ActorEtcd.Store;
using Akka.Event;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>
/// How every member starts, server or embedded: inspect the data directory (<see cref="DirectoryInspector"/>), ask the peers, decide
/// (<see cref="StartDecider"/>), act (<see cref="StartActions"/>). Only this class uses the network and the clock.
/// </summary>
internal sealed class MemberLifecycle(StartupSettings settings)
{
    /// <summary>How long a peer may take to respond. etcd waits as long: 10 s when joining, otherwise 1 s.</summary>
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>A peer dials every 250 ms. This allows for two lost packets, each of which costs a second.</summary>
    private static readonly TimeSpan CallerTimeout = TimeSpan.FromSeconds(3);

    private static readonly Backoff Retry = Backoff.Constant(TimeSpan.FromMilliseconds(200));

    public IPeerTls? Tls { get; init; }

    /// <summary>Why the member's CA files refuse one of its own certificates; null if they do not.</summary>
    public Func<string?>? OwnChainFault { get; init; }

    /// <summary>Where peers would dial this member, unless its transport listens there already.</summary>
    public Func<ImmutableArray<PeerListenEndPoint>> FreeListeners { get; init; } = static () => [];

    /// <summary>The <see cref="PeerMemberList.Instance"/> of its own responses; null if it gives none yet.</summary>
    public string? Instance { get; init; }

    /// <summary>The backup's URL if it has a history of the member or of the cluster that it would found.</summary>
    public Func<StartDecision.Bootstrap, CancellationToken, Task<string?>>? FindBackup { get; init; }

    /// <summary>For a directory that holds a snapshot, or etcd's restore of one.</summary>
    public long RevisionBump { get; init; } = BumpRequest.DefaultAmount;

    public IWalFileSystem Files { get; init; } = DiskFileSystem.Instance;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public Action<LogLevel, string> Log { get; init; } = static (_, _) => { };

    /// <exception cref="StartRefusedException">The member must not start.</exception>
    /// <exception cref="DataDirException">The directory is in use, or a newer release wrote it.</exception>
    public async Task<MemberStart> StartAsync(CancellationToken cancellation = default)
    {
        if (settings.ForceNewCluster)
        {
            if (RevisionBump is > 0 and < BumpRequest.DefaultAmount)
            {
                throw new StartRefusedException(ForcedStartProblems.SmallBump(RevisionBump));
            }

            Log(LogLevel.WarningLevel, "--force-new-cluster is set: it removes all other members and loses the writes that only they have. Remove the flag before the next start");
        }

        LayoutCheck.Run(settings);
        await ConvertAsync().ConfigureAwait(false);
        var data = DataDirectory.Lock(Files, settings.DataDirectory, settings.WalDirectory);
        try
        {
            var state = DirectoryInspector.Inspect(data, skipsSummarized: MaySkipSegments(data));
            if (state.Condition == DirectoryCondition.Empty)
            {
                settings.CheckInitialCluster?.Invoke();
            }

            var start = await DecideAndActAsync(data, state, cancellation).ConfigureAwait(false);
            if (DataPermissions.Restrict(data) is { } warning)
            {
                Log(LogLevel.WarningLevel, warning);
            }

            return start;
        }
        catch
        {
            data.Dispose();
            throw;
        }
    }

    /// <summary>
    /// A member that is forced, founds a cluster or has never had a peer asks the peers again once it listens and
    /// before it changes its log. Of two such members that start at the same time, at least the one that listens later
    /// then finds the other.
    /// </summary>
    /// <exception cref="StartRefusedException">The member must not start.</exception>
    public async Task ConfirmAsync(MemberStart start, CancellationToken cancellation)
    {
        var state = new DirectoryState(DirectoryCondition.Intact)
        {
            ClusterId = start.ClusterId,
            Self = start.Self,
            Known = start.Known,
            HasLostLog = start.Directory.HasLostLog,
        };
        if (settings.ForceNewCluster ? !start.IsNew : FirstHistoryCheck.MayHaveRivals(settings, state))
        {
            // The machines of other founders may still be off, and a quorum must not wait for them.
            var timeout = settings.ForceNewCluster || state.WasAlwaysAlone ? JoinTimeout : ResponseTimeout;
            var responses = await AskPeersAsync(state, timeout, cancellation).ConfigureAwait(false);
            var refusal = settings.ForceNewCluster
                ? ForcedStartCheck.Refusal(settings, state, responses, new(settings, state, PeerUrls.Resolve))
                : FirstHistoryCheck.Refusal(settings, state, new StartDecision.Restart(), responses, evidence: default);
            if (refusal is not null)
            {
                throw new StartRefusedException(refusal.Problem);
            }
        }

        StartActions.Confirm(start.Directory, settings);
    }

    /// <summary>
    /// Handles corruption that the node found and could not repair. The node and its journal must have stopped. The directory stays
    /// locked, also if this throws, and the member keeps its id.
    /// </summary>
    /// <exception cref="StartRefusedException">The peers have no quorum to recover from.</exception>
    public Task<MemberStart> RecoverFromCorruptionAsync(MemberStart failed, string reason, CancellationToken cancellation = default)
    {
        var state = DirectoryInspector.Inspect(failed.Directory, hasSegmentFiles: false);
        state = state.Condition == DirectoryCondition.Foreign
            ? state
            : state with { Condition = DirectoryCondition.Corrupt, Fault = reason, ClusterId = failed.ClusterId, Self = failed.Self, Name = settings.Name };
        var underSameId = new MemberLifecycle(settings with { IsJoining = false }) { Tls = Tls, Time = Time, Log = Log };
        return underSameId.DecideAndActAsync(failed.Directory, state, cancellation);
    }

    private bool MaySkipSegments(DataDirectory data)
    {
        if (SegmentSummaries.IsMarked(data.SegmentsPath))
        {
            Log(LogLevel.InfoLevel, "verifying all segments, because the last run ended before it had verified them");
            return false;
        }

        // A forced start removes the peers that could repair a segment later.
        return !settings.ForceNewCluster;
    }

    private async Task ConvertAsync()
    {
        var paths = new ImportPaths(settings.DataDirectory, settings.WalDirectory);
        var isUntouched = !paths.IsMarked && EtcdConversion.IsPending(paths);
        if (isUntouched && OwnChainFault?.Invoke() is { } fault)
        {
            throw new StartRefusedException(DirectoryProblems.NotConverted(fault));
        }

        var conversion = new EtcdConversion(
            paths, settings.Name, ClusterOfSnapshot, text => Log(LogLevel.InfoLevel, text))
        {
            RevisionBump = RevisionBump,
        };
        try
        {
            if (conversion.IsNeeded)
            {
                await Task.Run(conversion.Run).ConfigureAwait(false);
            }
        }
        catch (Exception refusal) when (refusal is EtcdDataException or BboltCorruptedException or SegmentWriteException)
        {
            throw new StartRefusedException(refusal);
        }
    }

    private (MemberId Self, MemberTable Members) ClusterOfSnapshot()
    {
        if (settings.ForceNewCluster)
        {
            // Only the forced start removes the others. If it is refused, this member must not be a quorum by itself.
            var listed = settings.InitialCluster
                .Where(member => !member.Value.Intersect(settings.GivenPeerUrls()).Any())
                .ToDictionary();
            listed[settings.Name] = settings.GivenPeerUrls();
            return InitialCluster.MembersOf(listed, settings.Name, settings.InitialClusterToken);
        }

        if (settings.IsJoining)
        {
            throw new StartRefusedException(DirectoryProblems.JoinWithSnapshot(settings.DataDirectory));
        }

        settings.CheckInitialCluster?.Invoke();
        return InitialCluster.MembersOf(settings.InitialCluster, settings.Name, settings.InitialClusterToken);
    }

    private async Task<MemberStart> DecideAndActAsync(DataDirectory data, DirectoryState state, CancellationToken cancellation)
    {
        var started = Time.GetTimestamp();
        var decision = await DecideAsync(state, cancellation).ConfigureAwait(false);
        if (decision is StartDecision.Refuse { AwaitsQuorum: true })
        {
            Log(LogLevel.WarningLevel, $"waiting up to {settings.QuorumTimeout.TotalSeconds:0} s for a quorum of other members to recover from: {state.Fault}");
        }

        while (decision is StartDecision.Refuse { AwaitsQuorum: true } && Time.GetElapsedTime(started) < settings.QuorumTimeout)
        {
            await Retry.WaitAsync(Time, cancellation).ConfigureAwait(false);
            decision = await DecideAsync(state, cancellation).ConfigureAwait(false);
        }

        if (decision is StartDecision.Restart && ForcedStartCheck.FormerAddress(settings, state) is { } warning)
        {
            Log(LogLevel.WarningLevel, warning.Line);
        }

        var start = StartActions.Apply(data, settings, decision);
        if (start.QuarantinePath is { } path)
        {
            var reason = (decision as StartDecision.Recover)?.Quarantine ?? (decision as StartDecision.Join)?.Quarantine;
            var level = start.IsNew ? LogLevel.WarningLevel : LogLevel.ErrorLevel;
            Log(level, CorruptionProblems.Quarantined(path, reason).Line);
        }

        if (data.HasLostLog && !settings.ForceNewCluster)
        {
            Log(LogLevel.WarningLevel, CorruptionProblems.RecoversAtStart().Line);
        }

        if (EtcdLeftover.Rename(data) is { } leftover)
        {
            Log(LogLevel.WarningLevel, DirectoryProblems.EtcdLeftover(leftover).Line);
        }

        return decision is StartDecision.Restart ? start with { CommitIndex = state.CommitIndex } : start;
    }

    private async Task<StartDecision> DecideAsync(DirectoryState state, CancellationToken cancellation)
    {
        // Taking a slow peer for a lost one would let a member that needs no other split the cluster. A cluster that
        // has shrunk does not wait that long, because its flags may list machines that are gone.
        var needsNoOther =
            settings.ForceNewCluster || state.IsNewClusterOfOne || (state.ServesAlone && state.WasAlwaysAlone);
        var timeout = needsNoOther ? JoinTimeout : ResponseTimeout;
        var responses = StartDecider.NeedsPeers(settings, state)
            ? await AskPeersAsync(state, timeout, cancellation).ConfigureAwait(false)
            : [];
        var addresses = new Dictionary<string, IPAddress[]>();
        var isEmpty = state.Condition == DirectoryCondition.Empty;
        var evidence = new StartEvidence(isEmpty ? NearbyData.Find(settings) : null);
        var decision = StartDecider.Decide(settings, state, responses, Resolve, evidence);
        if (FirstHistoryCheck.AwaitsCallers(settings, state, decision) && FreeListeners() is [_, ..] listeners)
        {
            Log(LogLevel.InfoLevel, "listening for the members of an earlier cluster before founding a new one");
            var caller = PeerCaller.AwaitAsync(listeners, Tls, CallerTimeout, Time, cancellation);
            evidence = evidence with { Caller = await caller.ConfigureAwait(false) };
        }

        if (decision is StartDecision.Bootstrap first && FindBackup?.Invoke(first, cancellation)
            is { } finding && await finding.ConfigureAwait(false) is { } url)
        {
            // The other founders may have begun it after they were asked.
            responses = await AskPeersAsync(state, timeout, cancellation).ConfigureAwait(false);
            evidence = evidence with { Backup = url };
        }

        return evidence is { Caller: null, Backup: null }
            ? decision
            : StartDecider.Decide(settings, state, responses, Resolve, evidence);

        IPAddress[] Resolve(string host) =>
            addresses.TryGetValue(host, out var known) ? known : addresses[host] = PeerUrls.Resolve(host);
    }

    private async Task<PeerMemberList[]> AskPeersAsync(
        DirectoryState state, TimeSpan timeout, CancellationToken cancellation)
    {
        string[] own = [.. settings.PeerUrls, .. settings.InitialCluster.GetValueOrDefault(settings.Name, []), .. state.Known?.Find(state.Self)?.PeerUrls ?? []];
        string[] urls =
        [
            .. settings.InitialCluster.Values.SelectMany(static urls => urls)
                .Concat(state.Known?.Members.Values.SelectMany(static member => member.PeerUrls) ?? [])
                .Except(own),
        ];
        var cluster = new RunningCluster(Tls, settings.SourceAddress);
        var responses = await cluster.AskAllAsync(urls, timeout, cancellation).ConfigureAwait(false);
        if (responses.Length == 0 && timeout < JoinTimeout && settings.IsJoining && state.Condition is DirectoryCondition.Empty or DirectoryCondition.Remnants)
        {
            responses = await cluster.AskAllAsync(urls, JoinTimeout, cancellation).ConfigureAwait(false);
        }

        // The peers may know members that neither the settings nor the disk name.
        var more = responses.SelectMany(static peer => peer.Members).SelectMany(static member => member.PeerUrls).Except(urls).Except(own);
        var further = await cluster.AskAllAsync(more, timeout, cancellation).ConfigureAwait(false);
        return [.. responses.Concat(further).Where(peer => peer.Instance != Instance)];
    }
}
