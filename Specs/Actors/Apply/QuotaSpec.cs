using ActorEtcd.Apply;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Xunit;
using static ActorEtcd.Specs.Actors.Apply.AppliedStore;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>Cases in which the quotas of other stores have failed, and the limits of the commands.</summary>
public sealed class QuotaSpec
{
    private const string TwoKeys = "prefix \"/cp-a/\" is limited to 2 keys";

    private readonly AppliedStore _store = new();

    public QuotaSpec() => _store.Apply(Put("/cp-a/1", "value"), Set(new("/cp-a/", KeysMax: 2)));

    [Fact]
    public void Puts_that_fit_singly_but_not_together_are_refused_as_a_whole_without_an_alarm()
    {
        Assert.Equal(TwoKeys, RefusalOf(Txn(Put("other", ""), Put("/cp-a/2", ""), Put("/cp-a/3", ""))));
        Assert.Equal((2, 1, 0), (_store.Store.Revision, _store.Store.View.KeyCount, _store.Applier.Alarms.Count));
    }

    [Fact]
    public void Transaction_that_deletes_as_much_as_it_exceeds_passes() => Assert.Null(RefusalOf(Txn(Put("/cp-a/2", ""), Put("/cp-a/3", ""), Delete("/cp-a/1"))));

    [Fact]
    public void Key_that_several_deletes_cover_is_credited_once() => Assert.Equal(
        TwoKeys, RefusalOf(Txn(Delete("/cp-a/1"), new DeleteRangeRequest("/", "/cp-a/2"), Put("/cp-a/2", ""), Put("/cp-a/3", ""), Put("/cp-a/4", ""))));

    [Fact]
    public void Key_that_is_created_and_changed_again_in_one_transaction_counts_as_it_ends()
    {
        Assert.Null(RefusalOf(Txn(Put("/cp-a/2", "first"), Put("/cp-a/2", "x"), Txn(Put("/cp-a/3", "")), Txn(Delete("/cp-a/3")))));
        Assert.Equal(
            new QuotaUse(76 + 72, 2), _store.Store.Quotas.Accounts[0].Use with { HistoryBytes = 0, HistoryMemory = 0 });
    }

    [Fact]
    public void Nested_transaction_counts_with_the_branch_that_runs()
    {
        var both = Txn(Txn(Put("/cp-a/2", "")), Txn(Txn(Put("/cp-a/3", ""))));
        Assert.Equal(TwoKeys, RefusalOf(both));
        Assert.Null(RefusalOf(new TxnRequest([], [], [both])));
    }

    [Fact]
    public void Tenant_above_its_limit_can_update_shrink_and_delete_at_any_revision()
    {
        _store.Apply(Set(new("/cp-a/", BytesMax: 1)), new LeaseGrantRequest(new LeaseId(long.MaxValue), 5));
        Assert.All(Enumerable.Range(0, 200), _ => Assert.Null(RefusalOf(Put("/cp-a/1", "equal", long.MaxValue))));
        Assert.Equal("prefix \"/cp-a/\" is limited to 1 bytes", RefusalOf(Put("/cp-a/1", "longer")));
        Assert.Null(RefusalOf(Put("/cp-a/1", "less")));
        Assert.Null(RefusalOf(Delete("/cp-a/1")));
    }

    [Fact]
    public void Neighbour_with_a_longer_name_is_not_covered() => Assert.Null(RefusalOf(Txn(Put("/cp-aa/1", ""), Put("/cp-aa/2", ""), Put("/cp-a", ""), Put("/cp-a0", ""))));

    [Fact]
    public void Prefix_of_the_highest_bytes_is_counted_and_escaped()
    {
        _store.Apply(new PutRequest(new byte[] { 0xff, 0xff }, ""), Set(new(new byte[] { 0xff }, KeysMax: 1)));
        Assert.Equal("prefix \"\\xff\" is limited to 1 keys", RefusalOf(new PutRequest(new byte[] { 0xff }, "")));
    }

    [Fact]
    public void State_after_the_last_quota_is_deleted_is_that_of_a_cluster_without_any()
    {
        var plain = new AppliedStore();
        Assert.NotEqual(plain.Applier.StateDigest, _store.Applier.StateDigest);
        _store.Apply(new QuotaRequest.DeleteQuota("/cp-a/"));
        Assert.Equal(plain.Applier.StateDigest, _store.Applier.StateDigest);
        Assert.Equal(plain.StateBytes, _store.StateBytes);
    }

    [Fact]
    public void Quota_beyond_the_maximum_number_is_refused_and_the_checkpoint_stays_readable()
    {
        _store.Store.SetQuotas(Enumerable.Range(0, PrefixQuota.CountMax).Select(static number => new PrefixQuota($"{number}/")));
        Assert.Equal("a cluster is limited to 4096 quotas", RefusalOf(Set(new("new/"))));
        Assert.Null(RefusalOf(Set(new("7/", KeysMax: 1))));
        Assert.Equal(PrefixQuota.CountMax, ReplicatedStateCodec.Decode(_store.StateBytes).Quotas.Length);
    }

    [Fact]
    public void Quota_command_that_is_applied_after_auth_was_enabled_needs_root()
    {
        _store.Apply(new AuthRequest.UserAdd("root", "", HasNoPassword: true), new AuthRequest.UserGrantRole("root", "root"), new AuthRequest.Enable());
        Assert.Equal(nameof(EtcdError.UserEmpty), RefusalOf(new QuotaRequest.DeleteQuota("/cp-a/")));
    }

    private static QuotaRequest.SetQuota Set(PrefixQuota quota) => new(quota);

    private static TxnRequest Txn(params RequestOp[] operations) => new([], [.. operations], []);

    private string? RefusalOf(RaftCommand command)
        => _store.Apply(command).Outcomes.Single() is { Error: not EtcdError.None } refused ? refused.Reason ?? refused.Error.ToString() : null;
}
