using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.V2;
using ActorEtcd.Wire;

namespace ActorEtcd.Apply;

/// <summary>
/// The state machine: committed entries in, new state and outcomes out (etcd: <c>etcdserver/apply</c>). Deterministic:
/// the same entries give the same state on every member. A command that cannot be applied changes nothing.
/// </summary>
internal sealed class Applier : ILeaseSet
{
    private readonly MvccStore _store;
    private readonly LeaseTable _leases = new();
    private readonly KeyLookahead _lookahead = new();
    private readonly AuthStore _auth;
    private readonly V2Store _v2;
    private readonly StandbyStore _standby;
    private readonly Func<ulong, bool> _isOwnRequest;
    private readonly ImmutableArray<LeaseChange>.Builder _leaseChanges = ImmutableArray.CreateBuilder<LeaseChange>();
    private readonly ImmutableArray<Outcome>.Builder _outcomes = ImmutableArray.CreateBuilder<Outcome>();

    /// <summary>The number of the store's unpublished changes that the lease table already reflects.</summary>
    private int _attachedChanges;

    /// <param name="open">Opens the store, which asks the applier which leases exist.</param>
    /// <param name="state">The rest of the replicated state, at the same index as the store.</param>
    /// <param name="configuration">The Raft configuration at that index.</param>
    /// <param name="isOwnRequest">Whether a request id belongs to this member, so that its result is needed.</param>
    /// <param name="tokens">Notified when tokens are assigned or invalidated.</param>
    public Applier(
        Func<ILeaseSet, MvccStore> open,
        ReplicatedState state,
        RaftConfiguration configuration,
        Func<ulong, bool> isOwnRequest,
        IAuthTokens? tokens = null)
    {
        _auth = new AuthStore(state.Auth, tokens ?? NoAuthTokens.Instance);
        _v2 = new V2Store(state.V2);
        _isOwnRequest = isOwnRequest;
        Versions = state.Versions;
        Configuration = configuration;
        Members = state.Members;
        Alarms = state.Alarms;
        var isFrozen = state.Standby is { IsActive: true };
        foreach (var lease in state.Leases)
        {
            _leases.Restore(lease.IsFrozen == isFrozen ? lease : lease with { IsFrozen = isFrozen });
        }

        _store = open(this);
        _standby = new StandbyStore(_store, new StandbyLeases(_leases, _leaseChanges), _auth) { State = state.Standby };
        _store.RestoreQuotasAndLeases(state.Quotas, _leases.Count > 0 ? _leases.Attach : null);
        if (state.Standby is not null || !state.Quotas.IsEmpty)
        {
            _store.Publish(_store.View.AppliedIndex, _store.View.AppliedTerm);
        }
    }

    public MvccStore Store => _store;

    public MemberTable Members
    {
        get;
        private set
        {
            field = value;
            Versions = Versions.SettledFor(value);
        }
    }

    /// <summary>The Raft configuration after the applied changes.</summary>
    public RaftConfiguration Configuration { get; private set; }

    public ImmutableSortedSet<AlarmMember> Alarms { get; private set; }

    public AuthState Auth => _auth.State;

    /// <summary>The etcd versions of the members. Removed members do not affect the cluster version.</summary>
    public ClusterVersions Versions { get; private set; }

    public V2Store V2 => _v2;

    public LeaseTable Leases => _leases;

    /// <summary>Null unless the cluster is or was a standby.</summary>
    public StandbyState? Standby => _standby.State;

    /// <summary>The kind and success of the last entry, as etcd counts them; null if it was not a command of etcd.</summary>
    public (AppliedOp Op, bool IsSuccess)? LastOp { get; private set; }

    /// <summary>
    /// A digest of the replicated state outside the store: users, roles, leases, v2 keys, quotas and standby state. It is equal on all members
    /// at the same index, whether reached by applying entries or from a checkpoint, and never 0.
    /// </summary>
    public ulong StateDigest => (StateHash.Mix(StateHash.Mix(_v2.State.Sum.Digest, _leases.Digest), _auth.State.Digest)
        + _standby.Digest + _store.Quotas.Digest + _auth.State.DeclarationsDigest) | 1;

    public bool Exists(LeaseId lease) => _leases.Exists(lease);

    /// <summary>The replicated state beside the store, for a checkpoint.</summary>
    public ReplicatedState CaptureState() => new(Members, [.. _leases.Records.OrderBy(static l => l.Id)], Alarms)
    {
        Auth = _auth.State,
        Versions = Versions,
        V2 = _v2.Capture(),
        Standby = _standby.State,
        Quotas = _store.Quotas.Limits,
    };

    /// <summary>For offline tools: turns the state of a standby into that of an ordinary cluster at its last consistent revision.</summary>
    public void LeaveStandby() => _standby.Leave();

    /// <summary>For offline tools: adopts a snapshot's <see cref="AuthState.Declarations"/>.</summary>
    public void RestoreDeclarations(Bytes record) => _auth.Replace(_auth.State.WithDeclarations(record));

    /// <summary>Prefetches index nodes for the puts among the next <see cref="KeyLookahead.KeysMax"/> entries. Changes no state.</summary>
    public void LookAhead(ReadOnlySpan<LogEntry> entries)
    {
        foreach (var entry in entries[..Math.Min(entries.Length, KeyLookahead.KeysMax)])
        {
            if (entry.Kind == EntryKind.Command && CommandCodec.PutKeyOf(entry.Data) is { IsEmpty: false } key)
            {
                _lookahead.Add(key);
            }
        }

        _store.LookAhead(_lookahead);
    }

    /// <summary>Applies one entry; visible only after <see cref="Publish"/>.</summary>
    /// <param name="counters">Counts the operations, when given.</param>
    /// <returns>The decoding error of a malformed entry, or null. Such an entry changes nothing on any member.</returns>
    /// <exception cref="UnknownCommandException">A newer release wrote the entry. Nothing was changed.</exception>
    public string? Apply(LogEntry entry, ApplyCounters? counters = null)
    {
        LastOp = null;
        if (entry.Kind != EntryKind.Command)
        {
            return entry.Kind == EntryKind.ConfigurationChange ? ApplyChange(entry) : null;
        }

        DecodedCommand decoded;
        try
        {
            decoded = CommandCodec.Decode(entry.Data);
        }
        catch (MalformedMessageException malformed)
        {
            return SkipOrStop(entry, malformed);
        }

        var isOwn = _isOwnRequest(decoded.RequestId);
        _store.OmitsRecords = !isOwn;
        var (result, error) = Execute(decoded.Command, decoded.Requester, entry, out var reason);
        LastOp = decoded.Command is StandbyRequest or QuotaRequest or DeclareUsersRequest or BumpRequest ? null
            : (AppliedOps.Of(decoded.Command), error is EtcdError.None or EtcdError.Compacted && result is not V2Result { Error: not null });
        if (result is not null)
        {
            counters?.Count(result);
        }

        if (isOwn)
        {
            _outcomes.Add(new Outcome(decoded.RequestId, result, error) { Reason = reason });
        }

        return null;
    }

    /// <summary>Makes everything applied so far visible at once.</summary>
    public AppliedBatch Publish(long index, long term)
    {
        var published = _store.Publish(index, term);
        _attachedChanges = 0;
        return new AppliedBatch(
            index,
            published.View,
            published.Changes,
            _leaseChanges.DrainToImmutable(),
            _outcomes.DrainToImmutable(),
            _v2.DrainNotices());
    }

    // Every release skips a malformed entry, so skipping is deterministic, and a bad request cannot stop the cluster.
    // Newer members apply a command that is unknown here, so skipping it would diverge from them.
    private static string SkipOrStop(LogEntry entry, MalformedMessageException malformed)
        => malformed.IsUnknownCommand ? throw new UnknownCommandException(entry.Index, malformed.Message) : malformed.Message;

    // The member list is authoritative: the Raft configuration changes only if the list accepts the change.
    private string? ApplyChange(LogEntry entry)
    {
        try
        {
            var change = ConfigurationChangeCodec.Decode(entry.Data);
            var memberChange = change.Context.IsEmpty ? null : MemberChangeCodec.Decode(change.Context.Memory);
            var (members, error) = memberChange is null ? (Members, EtcdError.None) : Members.Apply(memberChange);
            if (error == EtcdError.None)
            {
                Follow(memberChange, members);
                Configuration = ConfigurationTransition.Apply(Configuration, change);
            }

            if (_isOwnRequest(change.RequestId))
            {
                var result = error == EtcdError.None ? new MembersResult(_store.Revision, Members) : null;
                _outcomes.Add(new Outcome(change.RequestId, result, error));
            }

            return null;
        }
        catch (MalformedMessageException malformed)
        {
            return SkipOrStop(entry, malformed);
        }
    }

    private void Follow(MemberChange? change, MemberTable members)
    {
        var settled = Versions.Settled;
        Members = members;
        if (change is not null)
        {
            V2Members.Changed(_v2, change, members);
        }

        ReportSettledVersion(settled);
    }

    private void ReportSettledVersion(Version? before)
    {
        if (Versions.Settled is { } settled && settled != before)
        {
            V2Members.Settled(_v2, settled);
        }
    }

    private (OpResult? Result, EtcdError Error) Execute(RaftCommand command, AuthInfo? requester, LogEntry entry, out string? reason)
    {
        reason = null;
        var refused = _standby.State is { IsActive: true } && StandbyGuard.IsWrite(command) ? EtcdError.Standby : AlarmGuard.Check(command, Alarms);
        if (refused == EtcdError.None)
        {
            refused = AuthGuard.Check(_auth.State, requester, _leases, command);
        }

        if (refused != EtcdError.None)
        {
            return (null, refused);
        }

        try
        {
            return command switch
            {
                PutRequest put => (WithLeases(_store.Put(put)), EtcdError.None),
                TxnRequest txn => (WithLeases(_store.Txn(txn)), EtcdError.None),
                DeleteRangeRequest delete => (WithLeases(_store.DeleteRange(delete)), EtcdError.None),
                RangeRequest range => (_store.Range(range), EtcdError.None),
                CompactionRequest compaction => Compact(compaction),
                LeaseGrantRequest grant => Grant(grant, requester, entry.Index),
                LeaseRevokeRequest revoke => Revoke(revoke, entry.Term),
                LeaseCheckpointRequest checkpoint => Checkpoint(checkpoint, entry.Term, entry.Index),
                AlarmRequest alarm => (Alarm(alarm), EtcdError.None),
                MemberAttributesRequest attributes => SetAttributes(attributes),
                AuthRequest auth => (_auth.Execute(auth, requester, entry.Index, _store.Revision), EtcdError.None),
                DowngradeRequest downgrade => Downgrade(downgrade),
                V2Request v2 => (ApplyV2(v2), EtcdError.None),
                StandbyRequest standby => (ApplyStandby(standby, entry.Term), EtcdError.None),
                QuotaRequest quota => (_store.ChangeQuota(quota), EtcdError.None),
                DeclareUsersRequest declare => (Declare(declare), EtcdError.None),
                BumpRequest bump => (Bump(bump), EtcdError.None),
                _ => throw new InvalidOperationException($"cannot apply a command of type {command.GetType()}"),
            };
        }
        catch (EtcdException refusal)
        {
            reason = refusal.Reason;
            return (null, refusal.Error);
        }
    }

    // Keeps the key sets of leases in step with the records, at once, since a later command of the batch may revoke.
    private OpResult WithLeases(OpResult result)
    {
        for (; _attachedChanges < _store.Changes.Count; _attachedChanges++)
        {
            var change = _store.Changes[_attachedChanges];
            change.Deleted?.DrainLeased(_leases.Detach);
            if (!change.PreviousLease.IsNone)
            {
                _leases.Detach(change.PreviousLease, change.Key);
            }

            if (!change.NewLease.IsNone)
            {
                _leases.Attach(change.NewLease, change.Key);
            }
        }

        return result;
    }

    private (OpResult? Result, EtcdError Error) Compact(CompactionRequest compaction)
    {
        _store.Compact(compaction.Revision);
        return (new CompactionResult(_store.Revision), EtcdError.None);
    }

    private (OpResult? Result, EtcdError Error) Grant(LeaseGrantRequest grant, AuthInfo? requester, long index)
    {
        // The stored name, so that a user's leases share one string.
        var user = requester is null ? null : Auth.FindUser(requester.User)?.Name;
        var error = _leases.Grant(grant.Id, grant.TtlSeconds, user, index);
        if (error != EtcdError.None)
        {
            return (null, error);
        }

        _leaseChanges.Add(new LeaseChange.Granted(new LeaseRecord(grant.Id, grant.TtlSeconds)));
        return (new LeaseGrantResult(_store.Revision, grant.Id, grant.TtlSeconds), EtcdError.None);
    }

    private (OpResult? Result, EtcdError Error) Revoke(LeaseRevokeRequest revoke, long entryTerm)
    {
        if (revoke.FenceTerm != 0 && revoke.FenceTerm != entryTerm)
        {
            return (new LeaseRevokeResult(_store.Revision), EtcdError.None);
        }

        if (!_leases.Exists(revoke.Id))
        {
            return (null, EtcdError.LeaseNotFound);
        }

        var deleted = _store.DeleteKeys(_leases.KeySetOf(revoke.Id) ?? []);
        _leases.Remove(revoke.Id);
        WithLeases(deleted);
        _leaseChanges.Add(new LeaseChange.Removed(revoke.Id));
        return (new LeaseRevokeResult(_store.Revision), EtcdError.None);
    }

    private (OpResult? Result, EtcdError Error) Checkpoint(LeaseCheckpointRequest request, long entryTerm, long index)
    {
        // A deposed leader has not seen the latest renewals.
        if (request.FenceTerm != 0 && request.FenceTerm != entryTerm)
        {
            return (null, EtcdError.NotLeader);
        }

        foreach (var (id, proposed) in request.Checkpoints)
        {
            // A grant beyond this entry is from the log before a restore.
            var lease = _leases.Find(id);
            var isReused = request.KnownIndex > 0 && lease?.GrantIndex > request.KnownIndex && lease.GrantIndex < index;

            // The whole TTL shortens nothing.
            var remaining = isReused && proposed > 0 ? lease!.TtlSeconds : proposed;
            _leases.Checkpoint(id, remaining);
            _leaseChanges.Add(new LeaseChange.Checkpointed(id, remaining));
        }

        return (new AppliedResult(_store.Revision), EtcdError.None);
    }

    // etcd: applierV3backend.Alarm. Activating an active alarm returns it again; clearing an inactive one returns nothing.
    private AlarmResult Alarm(AlarmRequest request)
    {
        var alarm = new AlarmMember(request.Member, request.Alarm);
        switch (request.Action)
        {
            case AlarmAction.Get:
                return new AlarmResult(
                    _store.Revision,
                    [.. Alarms.Where(a => request.Alarm == AlarmType.None || a.Alarm == request.Alarm)]);
            case AlarmAction.Activate when request.Alarm != AlarmType.None:
                Alarms = Alarms.Add(alarm);
                return new AlarmResult(_store.Revision, [alarm]);
            case AlarmAction.Deactivate when Alarms.Contains(alarm):
                Alarms = Alarms.Remove(alarm);
                return new AlarmResult(_store.Revision, [alarm]);
            default:
                return new AlarmResult(_store.Revision, []);
        }
    }

    private (OpResult? Result, EtcdError Error) SetAttributes(MemberAttributesRequest request)
    {
        var settled = Versions.Settled;
        Versions = request.ServerVersion is { } version ? Versions.Told(request.Member, version) : Versions;
        Members = Members.WithAttributes(request.Member, request.Name, request.ClientUrls);
        if (Members.Find(request.Member) is { } member)
        {
            V2Members.Publish(_v2, member);
        }

        ReportSettledVersion(settled);
        return (new AppliedResult(_store.Revision), EtcdError.None);
    }

    private (OpResult? Result, EtcdError Error) Downgrade(DowngradeRequest request)
    {
        var error = Versions.Check(request.Target);
        if (error != EtcdError.None)
        {
            return (null, error);
        }

        var settled = Versions.Settled;
        Versions = (Versions with { DowngradeTarget = request.Target }).SettledFor(Members);
        ReportSettledVersion(settled);
        return (new AppliedResult(_store.Revision), EtcdError.None);
    }

    private OpResult ApplyStandby(StandbyRequest request, long entryTerm)
    {
        var isBlank = StandbyStore.IsBlank(_store.Revision, _leases.Count, _auth.State, _v2.State.Sum.Bytes);
        var result = _standby.Execute(request, entryTerm, isBlank);

        // The standby has attached the keys itself.
        _attachedChanges = _store.Changes.Count;
        return result;
    }

    private AppliedResult Bump(BumpRequest request)
    {
        _store.Bump(request.Amount);
        _v2.Bump(request.RaisesV2 ? request.Amount : 0, _store.Revision);
        return new AppliedResult(_store.Revision);
    }

    private AppliedResult Declare(DeclareUsersRequest request)
    {
        _auth.Replace(AuthTransitions.Declare(_auth.State, request));
        return new AppliedResult(_store.Revision);
    }

    private V2Result ApplyV2(V2Request request)
    {
        var (happened, error) = _v2.Apply(request);
        return new V2Result(_store.Revision, happened, error);
    }
}
