using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>Assertions on a quiescent cluster.</summary>
internal static class ClusterChecks
{
    private static readonly TimeSpan ConvergeWithin = TimeSpan.FromSeconds(180);

    /// <summary>Polls until all members report the same revision, then asserts that their hashes match.</summary>
    public static async Task HashesBecomeEqualAsync(ThreeNodeCluster cluster)
    {
        (long Revision, long Compacted, long Hash)[] hashes = await Poll.UntilAsync(
            "all members to reach one revision", ConvergeWithin, async () =>
            {
                (long Revision, long Compacted, long Hash)[] found = await Task.WhenAll(cluster.Members.Select(HashAsync));
                bool level = found.All(member => member.Revision == found[0].Revision && member.Compacted == found[0].Compacted);
                return level ? found : null;
            });
        Assert.True(
            hashes.All(member => member.Hash == hashes[0].Hash),
            "hashes differ: " + string.Join(", ", hashes.Select(member => $"{member.Hash} at {member.Revision}")));
    }

    /// <summary>Asserts that every member's local state contains the expected keys and values.</summary>
    public static async Task EveryMemberHasAsync(ThreeNodeCluster cluster, IReadOnlyDictionary<string, string> expected)
    {
        foreach (MemberProcess member in cluster.Members)
        {
            await using EtcdChannel channel = await member.ConnectAsync();

            // A follower may apply an acknowledged write later; a linearizable read waits until it has.
            await channel.UntilDoneAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("any") });
            RangeResponse all = await channel.UnaryAsync(
                EtcdMethods.Range,
                new RangeRequest
                {
                    Key = ByteString.CopyFromUtf8("\0"),
                    RangeEnd = ByteString.CopyFromUtf8("\0"),
                    Serializable = true,
                },
                TimeSpan.FromSeconds(60));
            Dictionary<string, string> found = all.Kvs.ToDictionary(
                pair => pair.Key.ToStringUtf8(), pair => pair.Value.ToStringUtf8());
            string[] wrong = [.. expected
                .Where(pair => found.GetValueOrDefault(pair.Key) != pair.Value)
                .Select(pair => $"{pair.Key}={found.GetValueOrDefault(pair.Key, "(missing)")}")];
            Assert.True(
                wrong.Length == 0,
                $"{member.Settings.Name} lacks {wrong.Length} of {expected.Count} acknowledged keys: "
                    + string.Join(", ", wrong.Take(20)));
        }
    }

    private static async Task<(long Revision, long Compacted, long Hash)> HashAsync(MemberProcess member)
    {
        await using EtcdChannel channel = await member.ConnectAsync();
        HashKVResponse response = await channel.UnaryAsync(EtcdMethods.HashKV, new HashKVRequest());
        return (response.Header.Revision, response.CompactRevision, response.Hash);
    }
}
