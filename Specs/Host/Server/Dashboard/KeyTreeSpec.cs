using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Server.Dashboard;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Dashboard;

/// <summary>Compares the key tree's entries with a full scan of the keys.</summary>
public sealed class KeyTreeSpec
{
    private const string Letters = "//ab\u00ff\0";

    [Fact]
    public void Folders_and_keys_below_a_prefix_come_once_each_and_in_order()
    {
        int seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        for (int run = 0; run < 300; run++)
        {
            byte[][] keys = [.. Enumerable.Range(0, random.Next(1, 60)).Select(_ => Name(random, random.Next(1, 8))).DistinctBy(Convert.ToHexString).Order(ByteOrder.Instance)];
            byte[] prefix = Name(random, random.Next(0, 3));
            bool isList = random.Next(4) == 0;
            string[] expected = [.. keys.Where(key => key.AsSpan().StartsWith(prefix)).Select(key => Entry(key, isList ? key.Length : prefix.Length)).Distinct()];
            Assert.True(expected.SequenceEqual(Read(keys, prefix, isList, random)), $"seed {seed}, run {run}");
        }
    }

    [Fact]
    public void Folder_of_many_keys_costs_no_more_than_one_of_few()
    {
        byte[][] keys = [.. Enumerable.Range(0, 100_000).Select(static i => ByteString.CopyFromUtf8($"/registry/pods/{i:D6}").ToByteArray()), "/z"u8.ToArray()];
        var page = new KeyPage([], []);
        int looks = 0;
        for (; !page.IsComplete; looks++)
        {
            RangeRequest range = page.Next(64);
            page.Take(range, Range(keys, range));
        }

        Assert.Equal(2, page.Entries.Count);
        Assert.InRange(looks, 1, 20);
    }

    // etcd counts all keys of each range.
    [Fact]
    public void Folders_side_by_side_are_found_without_counting_their_keys_again_and_again()
    {
        byte[][] keys = [.. Enumerable.Range(0, 10_000).Select(static i => ByteString.CopyFromUtf8($"/registry/pods/{i / 100:D2}/{i:D4}").ToByteArray())];
        (long counted, int found, byte[] from) = (0, 0, []);
        for (bool isComplete = false; !isComplete;)
        {
            var page = new KeyPage("/registry/pods/"u8, from);
            while (!page.IsComplete && page.Entries.Count < 10)
            {
                RangeRequest range = page.HasName ? page.Next(64) : page.Guess(ByteString.Empty, 64)!;
                RangeResponse response = Range(keys, range);
                counted += response.Count;
                page.Take(range, response);
            }

            found += page.Entries.Count;
            from = page.From.ToArray();
            isComplete = page.IsComplete;
        }

        Assert.Equal(100, found);
        Assert.InRange(counted, keys.Length, 4 * keys.Length);
    }

    private static List<string> Read(byte[][] keys, byte[] prefix, bool isList, Random random)
    {
        List<string> found = [];
        byte[] from = [];
        while (true)
        {
            var page = new KeyPage(prefix, from, isList);
            ByteString seen = ByteString.CopyFrom(random.Next(2) == 0 ? keys[0] : Name(random, 3));

            // The response for the remaining range may arrive before or after responses to later requests.
            RangeRequest rest = page.Rest(random.Next(1, 10));
            int meanwhile = random.Next(0, 4);
            for (int looks = 0; looks < meanwhile && !page.IsComplete; looks++)
            {
                int limit = random.Next(1, 10);
                if ((page.HasName ? page.Next(limit) : page.Guess(seen, limit)) is { } range)
                {
                    page.Take(range, Range(keys, range));
                }
            }

            page.Take(rest, Range(keys, rest));

            found.AddRange(page.Entries.Select(static entry => Convert.ToHexString(entry.Name.Span)));
            if (page.IsComplete)
            {
                return found;
            }

            from = page.From.ToArray();
        }
    }

    private static RangeResponse Range(byte[][] keys, RangeRequest request)
    {
        byte[] end = request.RangeEnd.ToByteArray();
        byte[][] found = [.. keys.Where(key => ByteOrder.Instance.Compare(key, request.Key.ToByteArray()) >= 0 && (end is [0] || ByteOrder.Instance.Compare(key, end) < 0))];
        var response = new RangeResponse { Header = new ResponseHeader(), Count = found.Length, More = found.Length > request.Limit };
        response.Kvs.AddRange(found.Take((int)request.Limit).Select(static key => new KeyValue { Key = ByteString.CopyFrom(key) }));
        return response;
    }

    // Leading slashes belong to the first name.
    private static string Entry(byte[] key, int prefix)
    {
        int first = prefix;
        while (first < key.Length && key[first] == '/')
        {
            first++;
        }

        int slash = first < key.Length ? Array.IndexOf(key, (byte)'/', first) : -1;
        return Convert.ToHexString(slash < 0 ? key : key[..(slash + 1)]);
    }

    private static byte[] Name(Random random, int length) => [.. Enumerable.Range(0, length).Select(_ => (byte)Letters[random.Next(Letters.Length)])];

    private sealed class ByteOrder : IComparer<byte[]>
    {
        public static readonly ByteOrder Instance = new();

        public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);
    }
}
