using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Small requests whose work in the apply actor would grow with the store.</summary>
public sealed class SharedCostsSpec : LongTimeoutTestKit
{
    [Fact]
    public async Task Write_that_compares_many_keys_waits_for_its_turn()
    {
        var edge = new EdgeNode(TestActor);
        edge.Store.Apply([.. Enumerable.Range(0, 1000).Select(static key => AppliedStore.Put($"a{key}", ""))]);
        edge.CatchUp();
        var compare = new Compare(CompareResult.Greater, CompareTarget.Mod, "a", 0) with { RangeEnd = "b" };
        var txn = new TxnRequest([], [new TxnRequest([compare], [AppliedStore.Put("k", "")], [])], []);

        // Only the queue notices that this caller has left.
        var caller = new Departed(null, new CancellationToken(canceled: true));
        var call = edge.Node.TxnAsync(txn, default, caller).AsTask();
        Assert.True(call.IsCompleted);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
    }

    [Fact]
    public async Task Renewal_of_a_user_has_the_keys_checked_instead_of_listed()
    {
        var edge = new EdgeNode(TestActor);
        edge.Store.Apply(
            new AuthRequest.UserAdd("root", "", HasNoPassword: true),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.Enable());
        edge.CatchUp();

        var renewal = edge.Node.LeaseRenewAsync(new LeaseId(1), new Credentials(null, "u")).AsTask();
        (await ExpectMsgAsync<CheckLeaseKeys>()).Reply.TryComplete(EtcdError.PermissionDenied);
        Assert.Equal(EtcdError.PermissionDenied, (await Assert.ThrowsAsync<EtcdException>(() => renewal)).Error);
    }

    [Fact]
    public void Check_of_a_key_set_agrees_with_that_of_each_key()
    {
        var seed = SpecEnvironment.Seed ?? Random.Shared.Next();
        var random = new Random(seed);
        for (var round = 0; round < 5000; round++)
        {
            var auth = AuthOf([.. Enumerable.Range(0, random.Next(8)).Select(_ => AnyPermission())]);
            SortedSet<Bytes> keys = [.. Enumerable.Range(0, random.Next(6)).Select(_ => AnyKey())];
            var user = new AuthInfo(random.Next(9) == 0 ? "other" : "u", (ulong)random.Next(9));
            var expected = keys.Select(key => auth.CheckWrite(user, key, default)).DefaultIfEmpty().Max();
            Assert.True(expected == auth.CheckAll(user, keys, isWrite: true), $"seed {seed}, round {round}");
        }

        Bytes AnyKey() => random.GetItems<byte>([0, 1, 2], random.Next(1, 3));

        Permission AnyPermission()
            => new((PermissionType)random.Next(3), AnyKey(), random.Next(3) == 0 ? Bytes.Empty : AnyKey());
    }

    private static AuthState AuthOf(Permission[] permissions) => AuthState.Of(
        isEnabled: true, revision: 2, [new AuthUser("u", default, true, ["r"])], [new AuthRole("r", [.. permissions])]);

    private sealed record Departed(SemaphoreSlim? Turns, CancellationToken CancellationToken) : IRemoteCaller;
}
