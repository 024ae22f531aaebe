using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>Lookahead runs on every member before apply, so an input that crashed it would crash the whole cluster.</summary>
public sealed class KeyLookaheadSpec(ITestOutputHelper output)
{
    [Fact]
    public void Any_keys_in_a_tree_that_grows_and_is_emptied_change_nothing()
    {
        var random = Seeded();
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new StoreSettings { SegmentCapacity = 1 << 20 });
        var lookahead = new KeyLookahead();
        for (var round = 0; round < 40; round++)
        {
            for (var put = 0; put < (round < 10 ? 4000 : 1); put++)
            {
                store.Put(new PutRequest(KeyOf(random), Bytes.Empty));
            }

            if (round >= 10)
            {
                store.DeleteRange(new DeleteRangeRequest(KeyOf(random), KeyOf(random)));
                store.Compact(store.Revision);
                store.CompactSlice(int.MaxValue);
            }

            var before = store.Publish(round, 1).View.HashKv(0);
            for (var group = 0; group < 100; group++)
            {
                for (var key = random.Next(KeyLookahead.KeysMax + 1); key > 0; key--)
                {
                    lookahead.Add(KeyOf(random));
                }

                store.LookAhead(lookahead);
            }

            Assert.Equal(before, store.Publish(round, 1).View.HashKv(0));
        }
    }

    [Fact]
    public void Key_is_taken_from_puts_alone_and_corrupt_bytes_do_no_harm()
    {
        var random = Seeded();
        var key = Bytes.FromUtf8("key");
        var put = CommandCodec.Encode(7, new PutRequest(key, Bytes.FromUtf8("value")));

        Assert.Equal(key, CommandCodec.PutKeyOf(put));
        Assert.True(CommandCodec.PutKeyOf(CommandCodec.Encode(7, new DeleteRangeRequest(key, key))).IsEmpty);
        for (var attempt = 0; attempt < 1000; attempt++)
        {
            var corrupted = put[..(attempt % 2 == 0 ? put.Length : random.Next(1, put.Length))];
            corrupted[random.Next(corrupted.Length)] = (byte)random.Next(256);
            Assert.Null(Record.Exception(() => CommandCodec.PutKeyOf(corrupted)));
        }
    }

    private static Bytes KeyOf(Random random) => random.GetItems<byte>([0, 1, 255], random.Next(1, 40));

    private Random Seeded()
    {
        var seed = SpecEnvironment.NextSeed();
        output.WriteLine($"seed {seed}");
        return new Random(seed);
    }
}
