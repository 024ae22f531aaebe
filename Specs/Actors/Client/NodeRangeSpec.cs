using ActorEtcd.Client;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Store;
using Akka.Actor;
using Xunit;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Ranges and listings of keys in the node's client API.</summary>
public sealed class NodeRangeSpec
{
    private static readonly RangeRequest All = new() { Key = "a", RangeEnd = "b", Serializable = true };

    private readonly EdgeNode _edge = new(ActorRefs.Nobody);

    [Fact]
    public async Task Range_without_a_key_or_with_an_unknown_order_is_refused()
    {
        Assert.Equal(EtcdError.EmptyKey, await ErrorOfAsync(All with { Key = Bytes.Empty }));
        Assert.Equal(EtcdError.InvalidSortOption, await ErrorOfAsync(All with { SortOrder = (SortOrder)9 }));
    }

    [Fact]
    public async Task Listing_that_is_taken_after_a_compaction_has_the_keys_of_its_revision()
    {
        _edge.Store.Apply(AppliedStore.Put("a1", "v"), AppliedStore.Put("a2", "v"));
        _edge.CatchUp();
        using var hold = new ViewHold(_edge.Node.Views.Held);
        var listing = await _edge.Node.ListKeysAsync(
            All with { KeysOnly = true }, hold, keptBytesMax: 0, default, new Patient());

        _edge.Store.Apply(AppliedStore.Delete("a1"), new CompactionRequest(4));
        _edge.CatchUp();

        var keys = listing.Pages().SelectMany(static page => page).Select(static listed => listed.Key.ToString());
        Assert.Equal(["a1", "a2"], keys);
    }

    private async Task<EtcdError> ErrorOfAsync(RangeRequest request)
        => (await Assert.ThrowsAsync<EtcdException>(async () => await _edge.Node.RangeAsync(request))).Error;

    private sealed class Patient : IRemoteCaller
    {
        public SemaphoreSlim? Turns => null;

        public CancellationToken CancellationToken => default;
    }
}
