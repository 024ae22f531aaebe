using System.Security.Cryptography;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>A pair's snapshot names its record, which the members of a replacement then delete.</summary>
public sealed class PairSnapshotSpec
{
    private const ulong ClusterId = 7;
    private const ulong Record = 9;

    [Theory]
    [InlineData("--replacement", false, true)]
    [InlineData("--replacement", true, false)]
    [InlineData("--copy", false, false)]
    public async Task Record_is_retired_only_by_a_replacement_from_a_snapshot_of_the_pair_itself(
        string purpose, bool hasServedInEtcd, bool isRetired)
    {
        using var dir = new TempDir();
        var (file, data) = (Path.Combine(dir.Path, "db"), Path.Combine(dir.Path, "data"));
        var store = new AppliedStore();
        var buckets = WriteAndExport(store, new ArbiterEpoch(Record, 1));

        // etcd keeps the buckets that it does not know.
        var later = WriteAndExport(store, ArbiterEpoch.None).UnionBy(buckets, static bucket => bucket.Name);
        var blocks = BboltWriter.Plan(hasServedInEtcd ? later : buckets).Blocks();
        byte[] database = [.. blocks.SelectMany(static block => block.ToArray())];
        await File.WriteAllBytesAsync(file, [.. database, .. SHA256.HashData(database)]);

        var steps = (await RecoverTool.RunAsync("--from", file, purpose, "--yes", "--data-dir", data)).Succeeded();

        var origin = Restored.Read(new ImportPaths(data, null)).Applier.CaptureState().Members.Origin!;
        Assert.Equal(isRetired, origin.Replaced.Any(static log => log is { ClusterId: ClusterId, Record: Record }));
        Assert.Equal(isRetired, steps.Contains("shut out the old pair", StringComparison.Ordinal));
    }

    private static IReadOnlyList<BboltBucket> WriteAndExport(AppliedStore store, ArbiterEpoch epoch)
    {
        store.Apply(AppliedStore.Put("key", "value"));
        var state = store.Applier.CaptureState();
        var captured = new CapturedState(
            store.Store.View,
            state with { Members = state.Members with { ClusterId = ClusterId } },
            RaftConfiguration.OfVoters(new(1), new(2)) with { Epoch = epoch });
        return EtcdExport.Buckets(captured, new Version(3, 6));
    }
}
