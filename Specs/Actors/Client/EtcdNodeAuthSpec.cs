using ActorEtcd.Auth;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Akka.TestKit.Configs;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Authentication and read authorization in the node's client API.</summary>
public sealed class EtcdNodeAuthSpec : LongTimeoutTestKit
{
    private const string Hash = "JDJhJDA0JGhhc2g=";
    private static readonly Bytes Own = Bytes.FromUtf8("own");
    private static readonly Credentials User = new("user-token");

    private readonly KnownTokens _tokens = new();
    private readonly EdgeNode _edge;

    public EtcdNodeAuthSpec()
        : base(TestConfigs.TestSchedulerConfig)
        => _edge = new EdgeNode(TestActor, settings => settings with { AuthTokens = _tokens, TxnReadKeysMax = 1 });

    [Fact]
    public async Task Linearizable_read_is_judged_by_the_users_of_the_moment_that_it_reads()
    {
        Enable();
        var reply = _edge.Node.RangeAsync(new RangeRequest { Key = Own }, User);
        var barrier = ExpectMsg<AwaitRead>().Read;
        Apply(new AuthRequest.UserRevokeRole("u", "r"));
        Apply(AppliedStore.Put("own", "secret"));
        _edge.CatchUp();
        barrier.TryComplete(true);
        await RefusedAsync(EtcdError.PermissionDenied, reply);
    }

    [Fact]
    public async Task Anonymous_read_is_refused_when_auth_is_enabled_before_it_runs()
    {
        SetUp();
        var range = _edge.Node.RangeAsync(new RangeRequest { Key = Own });
        var barrier = ExpectMsg<AwaitRead>().Read;
        Apply(new AuthRequest.Enable());
        _edge.CatchUp();
        barrier.TryComplete(true);
        await RefusedAsync(EtcdError.UserEmpty, range);
    }

    [Theory]
    [InlineData("user-token", EtcdError.PermissionDenied)]
    [InlineData("unknown-token", EtcdError.InvalidAuthToken)]
    [InlineData(null, EtcdError.UserEmpty)]
    public async Task Read_limit_does_not_reveal_whether_a_forbidden_range_has_keys(string? token, EtcdError refusal)
    {
        Apply(AppliedStore.Put("full/secret", "v"));
        Enable();
        foreach (var prefix in (string[])["full", "empty"])
        {
            var read = new RangeRequest { Key = Bytes.FromUtf8($"{prefix}/"), RangeEnd = Bytes.FromUtf8($"{prefix}0"), Serializable = true };
            await RefusedAsync(refusal, _edge.Node.TxnAsync(new TxnRequest([], [read, read], []), new Credentials(token)));
        }
    }

    [Fact]
    public async Task Lease_requests_with_an_invalid_token_are_refused_without_asking_an_actor()
    {
        Enable();
        var (node, stranger, lease) = (_edge.Node, new Credentials("unknown-token"), new LeaseId(1));

        Task[] calls =
        [
            node.LeaseGrantAsync(new LeaseGrantRequest(lease, 60), stranger).AsTask(),
            node.LeaseRevokeAsync(lease, stranger).AsTask(),
            node.LeaseRenewAsync(lease, stranger).AsTask(),
            node.LeaseTimeToLiveAsync(lease, withKeys: true, stranger).AsTask(),
            node.LeasesAsync(stranger).AsTask(),
        ];

        Assert.All(calls, static call => Assert.True(call.IsCompleted));
        foreach (var call in calls)
        {
            Assert.Equal(EtcdError.InvalidAuthToken, (await Assert.ThrowsAsync<EtcdException>(() => call)).Error);
        }
    }

    [Fact]
    public async Task Write_with_a_range_is_refused_only_after_the_member_has_caught_up()
    {
        Enable();
        var read = new RangeRequest { Key = Bytes.FromUtf8("a"), RangeEnd = Bytes.FromUtf8("b") };
        var response = _edge.Node.TxnAsync(new TxnRequest([], [read, AppliedStore.Put("own", "v")], []), User);
        var barrier = ExpectMsg<AwaitRead>().Read;
        Apply(new AuthRequest.RoleGrantPermission("r", new Permission(PermissionType.Read, read.Key, read.RangeEnd)));
        _edge.CatchUp();
        barrier.TryComplete(true);
        ExpectMsg<Submit>().Command.TryFail(EtcdError.Timeout);
        await RefusedAsync(EtcdError.Timeout, response);
    }

    [Fact]
    public async Task Token_of_old_users_and_roles_reads_nothing()
    {
        Enable();
        _tokens.Revision = _edge.Node.Auth.Revision - 1;
        var read = new RangeRequest { Key = Own, Serializable = true };
        await RefusedAsync(EtcdError.AuthOldRevision, _edge.Node.RangeAsync(read, User));
        var txn = new TxnRequest([], [read], []);
        await RefusedAsync(EtcdError.AuthOldRevision, _edge.Node.TxnAsync(txn, User));
    }

    [Theory]
    [InlineData("password")]
    [InlineData("deleted")]
    [InlineData("recreated")]
    public async Task Signed_token_of_a_former_user_or_password_is_refused_by_every_check(string change)
    {
        Enable();
        Apply(new AuthRequest.UserGrantRole("u", "root"));
        _tokens.Revision = _edge.Store.Applier.Auth.Revision;
        Apply(new AuthRequest.RoleAdd("unrelated"));
        Apply(new AuthRequest.UserGrantRole("u", "unrelated"));
        _edge.CatchUp();
        var node = _edge.Node;
        await node.RequireAdminAsync(User);

        Apply(change == "password" ? new AuthRequest.UserChangePassword("u", "b3RoZXI=") : new AuthRequest.UserDelete("u"));
        if (change == "recreated")
        {
            Apply(new AuthRequest.UserAdd("u", Hash));
            Apply(new AuthRequest.UserGrantRole("u", "root"));
        }

        _edge.CatchUp();
        Func<Task>[] calls =
        [
            () => node.RequireAdminAsync(User).AsTask(),
            () => node.RequireUserAsync(User).AsTask(),
            () => node.AuthAsync(new AuthRequest.UserList(), User).AsTask(),
            () => node.LeaseGrantAsync(new LeaseGrantRequest(LeaseId.None, 60), User).AsTask(),
            () => node.LeaseRenewAsync(new LeaseId(1), User).AsTask(),
            () => node.GrantAdminAsync(User).AsTask(),
        ];
        foreach (var call in calls)
        {
            Assert.Equal(EtcdError.AuthOldRevision, (await Assert.ThrowsAsync<EtcdException>(call)).Error);
        }
    }

    [Fact]
    public async Task Signed_token_of_users_that_this_member_has_not_applied_is_waited_for()
    {
        Enable();
        Apply(new AuthRequest.UserGrantRole("u", "root"));
        _tokens.Revision = _edge.Store.Applier.Auth.Revision;
        var check = _edge.Node.RequireAdminAsync(User);
        var barrier = ExpectMsg<AwaitRead>().Read;
        _edge.CatchUp();
        barrier.TryComplete(true);
        await check;
    }

    [Fact]
    public async Task Read_only_transaction_is_checked_like_any()
    {
        Enable();
        var read = new RangeRequest { Key = Bytes.FromUtf8("foreign"), Serializable = true };
        await RefusedAsync(EtcdError.PermissionDenied, _edge.Node.TxnAsync(new TxnRequest([], [], [read]), User));
        await RefusedAsync(EtcdError.PermissionDenied, _edge.Node.TxnAsync(new TxnRequest([], [new TxnRequest([], [read], [])], []), User));
        await _edge.Node.TxnAsync(new TxnRequest([], [read with { Key = Own }], []), User);
    }

    [Fact]
    public async Task Anonymous_transaction_without_operations_is_refused_for_its_missing_user()
    {
        Enable();
        var txn = _edge.Node.TxnAsync(new TxnRequest([], [], []));
        ExpectMsg<AwaitRead>().Read.TryComplete(true);
        await RefusedAsync(EtcdError.UserEmpty, txn);
    }

    [Fact]
    public async Task Common_name_of_a_verified_client_is_its_user()
    {
        Enable();
        var read = new RangeRequest { Key = Own, Serializable = true };
        await _edge.Node.RangeAsync(read, new Credentials(null, "u"));
        await RefusedAsync(EtcdError.PermissionDenied, _edge.Node.RangeAsync(read, new Credentials(null, "x")));
        await RefusedAsync(EtcdError.InvalidAuthToken, _edge.Node.RangeAsync(read, new Credentials("x", "u")));
        await RefusedAsync(EtcdError.UserEmpty, _edge.Node.RangeAsync(read));
        await _edge.Node.RangeAsync(read with { Key = new byte[1], RangeEnd = new byte[1] }, Credentials.Internal);
    }

    [Fact]
    public async Task Token_that_another_member_gave_a_moment_ago_is_waited_for()
    {
        Enable();
        var identified = _edge.Node.IdentifyAsync(new Credentials("new-token"));
        Assert.False(identified.IsCompleted);
        var barrier = ExpectMsg<AwaitRead>().Read;
        _tokens.Users["new-token"] = "u";
        barrier.TryComplete(true);
        Assert.Equal("u", (await identified)?.User);
        await RefusedAsync(EtcdError.InvalidAuthToken, _edge.Node.IdentifyAsync(new Credentials("old-token")));
    }

    [Fact]
    public void Command_carries_its_requester_and_the_revision_of_users()
    {
        Enable();
        _ = _edge.Node.PutAsync(new PutRequest(Own, default), User).AsTask();
        var decoded = CommandCodec.Decode(ExpectMsg<Submit>().Command.Payload);
        Assert.Equal(new AuthInfo("u", _edge.Node.Auth.Revision), decoded.Requester);
    }

    [Fact]
    public async Task While_users_do_not_matter_tokens_are_not_looked_at()
    {
        _edge.CatchUp();
        await _edge.Node.RangeAsync(new RangeRequest { Key = Own, Serializable = true }, new Credentials("x"));
        _ = _edge.Node.PutAsync(new PutRequest(Own, default), new Credentials("x")).AsTask();
        Assert.Null(CommandCodec.Decode(ExpectMsg<Submit>().Command.Payload).Requester);
    }

#if DEBUG
    [Fact(Skip = "a Debug build allocates the state of every async method")]
#else
    [Fact]
#endif
    public void Serializable_range_costs_no_byte_more_than_the_view_itself_while_users_do_not_matter()
    {
        Apply(AppliedStore.Put("own", "1"));
        _edge.CatchUp();
        var node = _edge.Node;
        var read = new RangeRequest { Key = Own, Serializable = true };
        Func<long> view = () => node.View.Range(read).Revision;
        Func<long> edge = () =>
        {
            var range = node.RangeAsync(read);
            return range.IsCompletedSuccessfully ? range.Result.Revision : throw new InvalidOperationException("the range waits");
        };
        Assert.Equal(BytesOf(view), BytesOf(edge));
    }

    // The thread's counter can jump by kilobytes while other specs run, which would show in a mean.
    private static long BytesOf(Func<long> read)
    {
        var bytes = new long[1_000];
        for (var i = 0; i < bytes.Length; i++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            read();
            bytes[i] = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        return bytes.Order().ElementAt(bytes.Length / 2);
    }

    private void SetUp()
    {
        Apply(new AuthRequest.UserAdd("root", Hash));
        Apply(new AuthRequest.UserGrantRole("root", "root"));
        Apply(new AuthRequest.UserAdd("u", Hash));
        Apply(new AuthRequest.RoleAdd("r"));
        Apply(new AuthRequest.RoleGrantPermission("r", new Permission(PermissionType.ReadWrite, Own, default)));
        Apply(new AuthRequest.UserGrantRole("u", "r"));
        _edge.CatchUp();
    }

    private void Enable()
    {
        SetUp();
        Apply(new AuthRequest.Enable());
        _edge.CatchUp();
    }

    private void Apply(RaftCommand command)
        => _edge.Store.Apply(_edge.Store.EntryOf(command, requester: new AuthInfo("root", _edge.Store.Applier.Auth.Revision)));

    private static async Task RefusedAsync<T>(EtcdError error, ValueTask<T> reply)
        => Assert.Equal(error, (await Assert.ThrowsAsync<EtcdException>(async () => await reply)).Error);
}
