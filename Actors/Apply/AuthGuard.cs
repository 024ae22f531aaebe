using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Messages;

namespace ActorEtcd.Apply;

/// <summary>
/// Checks a command's permissions (etcd: <c>etcdserver/apply/auth.go</c>). It runs at apply time, so every member decides with the same
/// users and roles.
/// </summary>
internal sealed class AuthGuard
{
    private static readonly LeaseTable NoLeases = new();

    private readonly AuthState _auth;
    private readonly AuthInfo? _requester;
    private readonly LeaseTable _leases;

    /// <summary>Leases whose keys were read for this command, so that many puts with one lease read them once.</summary>
    private HashSet<LeaseId>? _checkedLeases;

    private AuthGuard(AuthState auth, AuthInfo? requester, LeaseTable leases)
    {
        _auth = auth;
        _requester = requester;
        _leases = leases;
    }

    public static EtcdError Check(AuthState auth, AuthInfo? requester, LeaseTable leases, RaftCommand command)
        => auth.IsEnabled ? new AuthGuard(auth, requester, leases).Check(command) : EtcdError.None;

    /// <summary>Checks a read-only operation, which needs no lease permission.</summary>
    public static EtcdError CheckRead(AuthState auth, AuthInfo? requester, RequestOp op) => Check(auth, requester, NoLeases, op);

    private EtcdError Check(RaftCommand command) => command switch
    {
        RangeRequest range => _auth.CheckRead(_requester, range.Key, range.RangeEnd),
        PutRequest put => CheckPut(put),
        DeleteRangeRequest delete => CheckDelete(delete),
        TxnRequest txn => CheckTxn(txn),
        QuotaRequest or DeclareUsersRequest => _auth.CheckAdmin(_requester),

        // A revoke with a fence term is the leader expiring a lease.
        LeaseRevokeRequest { FenceTerm: 0 } revoke => CheckLease(revoke.Id),
        _ => EtcdError.None,
    };

    private EtcdError CheckPut(PutRequest put)
    {
        var error = _auth.CheckWrite(_requester, put.Key, default);

        // Attaching a key to a lease needs the same permission as revoking it: write access to all of its keys.
        error = error == EtcdError.None ? CheckLease(put.Lease) : error;
        return error == EtcdError.None && put.PrevKv ? _auth.CheckRead(_requester, put.Key, default) : error;
    }

    private EtcdError CheckDelete(DeleteRangeRequest delete)
    {
        var error = _auth.CheckWrite(_requester, delete.Key, delete.RangeEnd);
        return error == EtcdError.None && delete.PrevKv
            ? _auth.CheckRead(_requester, delete.Key, delete.RangeEnd)
            : error;
    }

    // Both branches are checked, so that a refusal does not leak the result of the comparison.
    private EtcdError CheckTxn(TxnRequest txn)
    {
        foreach (var compare in txn.Compares)
        {
            var error = _auth.CheckRead(_requester, compare.Key, compare.RangeEnd);
            if (error != EtcdError.None)
            {
                return error;
            }
        }

        var refused = CheckAll(txn.Success);
        return refused == EtcdError.None ? CheckAll(txn.Failure) : refused;
    }

    private EtcdError CheckAll(ImmutableArray<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            var error = Check(operation);
            if (error != EtcdError.None)
            {
                return error;
            }
        }

        return EtcdError.None;
    }

    private EtcdError CheckLease(LeaseId lease) => lease.IsNone || !(_checkedLeases ??= []).Add(lease)
        ? EtcdError.None
        : _auth.CheckAll(_requester, _leases.KeySetOf(lease), isWrite: true);
}
