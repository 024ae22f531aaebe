using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>Permission checks for keys and leases at apply time.</summary>
public sealed class AuthGuardSpec
{
    private const string Hash = "JDJhJDA0JGhhc2g=";
    private static readonly Bytes Own = Bytes.FromUtf8("own");
    private static readonly Bytes Readable = Bytes.FromUtf8("readable");
    private static readonly Bytes Writable = Bytes.FromUtf8("writable");
    private static readonly Bytes Foreign = Bytes.FromUtf8("foreign");

    private readonly AppliedStore _store = new();

    public AuthGuardSpec()
    {
        _store.Apply(
            new AuthRequest.UserAdd("root", Hash),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.UserAdd("u", Hash),
            new AuthRequest.RoleAdd("r"),
            Grant(PermissionType.ReadWrite, Own),
            Grant(PermissionType.Read, Readable),
            Grant(PermissionType.Write, Writable),
            new AuthRequest.UserGrantRole("u", "r"),
            new LeaseGrantRequest(new LeaseId(1), 60),
            new LeaseGrantRequest(new LeaseId(2), 60),
            AppliedStore.Put("own", "1", 1),
            AppliedStore.Put("foreign", "1", 2),
            new AuthRequest.Enable());
    }

    private AuthInfo User => new("u", _store.Applier.Auth.Revision);

    [Fact]
    public void Keys_are_guarded_by_the_permission_that_each_operation_needs()
    {
        AssertAllowed(new PutRequest(Own, default), new PutRequest(Writable, default), new DeleteRangeRequest(Writable));
        AssertAllowed(new RangeRequest { Key = Readable }, new RangeRequest { Key = Own });
        AssertDenied(new PutRequest(Readable, default), new DeleteRangeRequest(Readable), new RangeRequest { Key = Writable });
        AssertDenied(new PutRequest(Foreign, default), new RangeRequest { Key = Own, RangeEnd = Bytes.FromUtf8("p") });
    }

    [Fact]
    public void Previous_values_need_the_right_to_read()
    {
        AssertAllowed(new PutRequest(Own, default, PrevKv: true), new DeleteRangeRequest(Own, PrevKv: true));
        AssertDenied(new PutRequest(Writable, default, PrevKv: true), new DeleteRangeRequest(Writable, PrevKv: true));
        AssertDenied(Txn(new PutRequest(Writable, default, PrevKv: true)), Txn(new DeleteRangeRequest(Writable, PrevKv: true)));
    }

    [Fact]
    public void Transactions_are_checked_in_both_branches_and_at_every_depth()
    {
        AssertAllowed(Txn(new PutRequest(Own, default)));
        AssertDenied(
            Txn(new PutRequest(Foreign, default)),
            Txn(Txn(new PutRequest(Foreign, default))),
            Txn(Txn(Txn(new RangeRequest { Key = Foreign }))),
            Txn(new TxnRequest([], [], [Txn(new DeleteRangeRequest(Foreign))])),
            new TxnRequest([], [], [new RangeRequest { Key = Foreign }]),
            new TxnRequest([new Compare(CompareResult.Equal, CompareTarget.Version, Foreign)], [], []),
            Txn(new TxnRequest([new Compare(CompareResult.Equal, CompareTarget.Version, Foreign)], [], [])),
            new TxnRequest([new Compare(CompareResult.Equal, CompareTarget.Version, Own, RangeEnd: new byte[1])], [], []));
    }

    [Fact]
    public void Lease_with_keys_of_others_can_neither_be_used_nor_revoked()
    {
        AssertAllowed(new PutRequest(Own, default, new LeaseId(1)));
        AssertDenied(
            new PutRequest(Own, default, new LeaseId(2)),
            Txn(new PutRequest(Own, default, new LeaseId(2))),
            Txn(Txn(new PutRequest(Own, default, new LeaseId(2)))),
            new LeaseRevokeRequest(new LeaseId(2)));
        AssertAllowed(new LeaseRevokeRequest(new LeaseId(1)), new LeaseRevokeRequest(new LeaseId(2), AppliedStore.Term));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("own/5/\u00ff")]
    [InlineData("p")]
    [InlineData("z")]
    public void Lease_is_usable_exactly_while_it_has_no_foreign_key(string foreign)
    {
        void AsRoot(RaftCommand command) => Assert.Equal(EtcdError.None, ErrorOf(command, User with { User = "root" }));
        AsRoot(new AuthRequest.RoleGrantPermission("r", new Permission(PermissionType.Write, Own, "own/5")));
        AsRoot(new AuthRequest.RoleGrantPermission("r", new Permission(PermissionType.Write, "own/6", "p")));
        AsRoot(AppliedStore.Delete("own"));
        var put = AppliedStore.Put("own/7", "", lease: 1);
        AssertAllowed(put);

        AsRoot(AppliedStore.Put(foreign, "", lease: 1));
        AssertDenied(put, new TxnRequest([], [AppliedStore.Put("own/1", "", lease: 3), put], []));

        AsRoot(AppliedStore.Delete(foreign));
        AssertAllowed(put);
    }

    [Fact]
    public void Puts_with_one_large_lease_do_not_copy_its_keys()
    {
        const int Keys = 1000;
        var leases = new LeaseTable();
        var lease = new LeaseId(1);
        leases.Grant(lease, 60);
        var auth = _store.Applier.Auth;
        for (var i = 0; i < Keys; i++)
        {
            leases.Attach(lease, $"k{i}");
        }

        auth = auth.WithRole(new AuthRole("r", [.. Enumerable.Range(0, Keys).Select(static i => new Permission(PermissionType.Write, $"k{i}", default))]));
        var user = new AuthInfo("u", auth.Revision);
        var txn = new TxnRequest([], [.. Enumerable.Range(0, Keys).Select(i => new PutRequest($"k{i}", default, lease))], []);
        Assert.Equal(EtcdError.None, AuthGuard.Check(auth, user, leases, txn));

        var before = GC.GetAllocatedBytesForCurrentThread();
        AuthGuard.Check(auth, user, leases, txn);

        // A copy for each put would take 16 KB.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Keys * 1000);
    }

    [Fact]
    public void Requester_is_refused_when_anonymous_unknown_or_at_an_old_auth_revision()
    {
        Assert.Equal(EtcdError.UserEmpty, ErrorOf(new PutRequest(Own, default), null));
        Assert.Equal(EtcdError.UserEmpty, ErrorOf(new PutRequest(Own, default), AuthInfo.Anonymous));
        Assert.Equal(EtcdError.PermissionDenied, ErrorOf(new PutRequest(Own, default), User with { User = "x" }));
        var before = User;
        Assert.Equal(EtcdError.None, ErrorOf(new AuthRequest.RoleAdd("s"), new AuthInfo("root", before.Revision)));
        Assert.Equal(EtcdError.AuthOldRevision, ErrorOf(new PutRequest(Own, default), before));
        Assert.Equal(EtcdError.AuthOldRevision, ErrorOf(new PutRequest(Own, default), before with { User = "root" }));
    }

    [Fact]
    public void Root_may_do_everything_and_so_may_any_user_with_auth_disabled()
    {
        var root = new AuthInfo("root", _store.Applier.Auth.Revision);
        Assert.Equal(EtcdError.None, ErrorOf(new DeleteRangeRequest(new byte[1], new byte[1], PrevKv: true), root));
        Assert.Equal(EtcdError.None, ErrorOf(new AuthRequest.Disable(), root));
        Assert.Equal(EtcdError.None, ErrorOf(new PutRequest(Foreign, default), null));
    }

    [Fact]
    public void Right_to_read_a_part_of_a_request_allows_no_write() => AssertDenied(
        new PutRequest(Readable, default) { PrevKv = true },
        new DeleteRangeRequest(Readable, PrevKv: true),
        new TxnRequest([new Compare(default, default, Own)], [new PutRequest(Foreign, default)], []));

    [Fact]
    public void Quota_is_changed_only_by_root() => AssertDenied(new QuotaRequest.DeleteQuota(Own));

    [Fact]
    public void Anonymous_requester_is_refused_for_its_missing_user()
    {
        Assert.Equal(EtcdError.UserEmpty, ErrorOf(new LeaseRevokeRequest(new LeaseId(1)), null));
        Assert.Equal(EtcdError.UserEmpty, _store.Applier.Auth.CheckAdmin(AuthInfo.Anonymous));
        Assert.Equal(EtcdError.UserEmpty, _store.Applier.Auth.CheckRead(AuthInfo.Anonymous, Own, default));
    }

    [Fact]
    public void Keys_of_a_lease_are_read_with_the_right_to_read_each()
    {
        Assert.Equal(EtcdError.None, _store.Applier.Auth.CheckAll(User, [Own, Readable], isWrite: false));
        Assert.Equal(EtcdError.PermissionDenied, _store.Applier.Auth.CheckAll(User, [Own, Writable], isWrite: false));
    }

    private static AuthRequest Grant(PermissionType type, Bytes key)
        => new AuthRequest.RoleGrantPermission("r", new Permission(type, key, default));

    private static TxnRequest Txn(RequestOp operation) => new([], [operation], []);

    private void AssertAllowed(params RaftCommand[] commands)
        => Assert.All(commands, command => Assert.Equal(EtcdError.None, ErrorOf(command, User)));

    private void AssertDenied(params RaftCommand[] commands)
        => Assert.All(commands, command => Assert.Equal(EtcdError.PermissionDenied, ErrorOf(command, User)));

    private EtcdError ErrorOf(RaftCommand command, AuthInfo? requester)
    {
        var revision = _store.Store.Revision;
        _store.Apply(_store.EntryOf(command, requester: requester));
        var error = Assert.Single(_store.Applier.Publish(_store.Index, AppliedStore.Term).Outcomes).Error;
        Assert.True(error == EtcdError.None || revision == _store.Store.Revision, $"{command} was refused and applied");
        return error;
    }
}
