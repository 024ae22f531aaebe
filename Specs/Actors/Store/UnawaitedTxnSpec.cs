using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>A transaction at a member whose own clients did not send it.</summary>
public sealed class UnawaitedTxnSpec
{
    private static readonly RangeRequest All = new() { Key = "a", RangeEnd = "b" };

    [Theory]
    [InlineData(-1, EtcdError.Compacted)]
    [InlineData(0, EtcdError.None)]
    [InlineData(2, EtcdError.Compacted)]
    [InlineData(3, EtcdError.None)]
    [InlineData(4, EtcdError.None)]
    [InlineData(5, EtcdError.FutureRev)]
    public void Transaction_writes_and_fails_as_at_the_member_that_reads(long revision, EtcdError expected)
    {
        var txn = new TxnRequest([], [AppliedStore.Put("a4", ""), All with { Revision = revision }], []);

        Assert.All([StoreOf(omitsRecords: false), StoreOf(omitsRecords: true)], store =>
        {
            var failure = (EtcdException?)Record.Exception(() => store.Txn(txn));
            Assert.Equal(expected, failure?.Error ?? EtcdError.None);
            Assert.Equal(failure is null ? 4 : 3, store.Range(All).Count);
        });
    }

    [Fact]
    public void Transaction_collects_no_records()
    {
        var result = StoreOf(omitsRecords: true).Txn(new([], [AppliedStore.Put("a4", ""), All], []));

        Assert.Empty(((RangeResult)result.Responses[1]).Kvs);
    }

    private static MvccStore StoreOf(bool omitsRecords)
    {
        var applied = new AppliedStore();
        applied.Apply(AppliedStore.Put("a1", ""), AppliedStore.Put("a2", ""), AppliedStore.Put("a3", ""));
        applied.Apply(new CompactionRequest(3, Physical: false));
        applied.Store.OmitsRecords = omitsRecords;
        return applied.Store;
    }
}
