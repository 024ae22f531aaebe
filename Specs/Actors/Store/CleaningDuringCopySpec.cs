using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Store;

/// <summary>
/// A follower fetches what has changed, round after round, while clients overwrite random keys at half of its link's
/// rate. The store is compacted all the time, so that rewrites add as much to each round as they can.
/// </summary>
public sealed class CleaningDuringCopySpec(ITestOutputHelper output)
{
    private const int Keys = 3000;
    private const int SegmentBytes = 4000;
    private const int RoundsMax = 30;

    [Fact]
    public void Rounds_shrink_to_a_few_segments_and_send_less_than_with_ordinary_cleaning()
    {
        var seed = SpecEnvironment.NextSeed();
        var (deferred, ordinary) = (Copy(seed, isBeingCopied: true), Copy(seed, isBeingCopied: false));
        output.WriteLine($"seed {seed}: {deferred} against {ordinary}");

        Assert.True(deferred.Rounds < RoundsMax, $"seed {seed}: {deferred}");
        Assert.True(deferred.Sent <= 1.3 * deferred.StoreAndWrites, $"seed {seed}: {deferred}");
        Assert.True(deferred.Sent < ordinary.Sent, $"seed {seed}: {deferred} against {ordinary}");
    }

    private static Outcome Copy(int seed, bool isBeingCopied)
    {
        var random = new Random(seed);
        var settings = new StoreSettings { SegmentCapacity = SegmentBytes };
        var store = new MvccStore(new MemorySegmentStorage(), new AllLeases(), settings);
        Overwrite(store, random, puts: 5 * Keys);
        var recordBytes = store.View.Size.LiveBytes / store.Capture().Segments.Sum(static info => info.LiveRecords);
        var outcome = new Outcome(0, 0, store.Capture().TotalBytes);
        store.IsBeingCopied = isBeingCopied;
        Dictionary<long, int> copied = [];
        while (outcome.Rounds < RoundsMax)
        {
            var segments = store.Capture().Segments;
            var sent = segments.Sum(info => info.Length - copied.GetValueOrDefault(info.Id));
            if (sent <= 3 * SegmentBytes)
            {
                break;
            }

            copied = segments.ToDictionary(static info => info.Id, static info => info.Length);
            Overwrite(store, random, (int)(sent / 2 / recordBytes));
            outcome = new(outcome.Rounds + 1, outcome.Sent + sent, outcome.StoreAndWrites + (sent / 2));
        }

        return outcome;
    }

    private static void Overwrite(MvccStore store, Random random, int puts)
    {
        for (var put = 1; put <= puts; put++)
        {
            store.Put(new PutRequest(Bytes.FromUtf8($"key{random.Next(Keys):d4}"), new byte[100]));
            if (put % 100 == 0 || put == puts)
            {
                store.Compact(store.Revision);
                while (store.CompactSlice(1000) || store.RewriteSlice(1000))
                {
                }

                store.Publish(1, 1);
            }
        }
    }

    private sealed record Outcome(int Rounds, long Sent, long StoreAndWrites);
}
