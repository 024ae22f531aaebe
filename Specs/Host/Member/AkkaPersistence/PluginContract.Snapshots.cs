using Akka.Persistence;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

// The snapshot store.
public abstract partial class PluginContract
{
    private static readonly DateTime Noon = new(2025, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Load_returns_the_newest_snapshot_that_matches()
    {
        Assert.Null(await _client.LoadAsync(_id));
        await SaveThreeAsync();
        var newest = (await _client.LoadAsync(_id))!;
        Assert.Equal((_id, 300L, Noon.AddSeconds(300)), (newest.Metadata.PersistenceId, newest.Metadata.SequenceNr, newest.Metadata.Timestamp));
        Assert.Equal(DateTimeKind.Utc, newest.Metadata.Timestamp.Kind);

        Assert.Equal(new Strict("20"), (await _client.LoadAsync(_id, to: 299))?.Snapshot);
        Assert.Equal(new Strict("20"), (await _client.LoadAsync(_id, new SnapshotSelectionCriteria(20)))?.Snapshot);
        Assert.Equal(new Strict("0"), (await _client.LoadAsync(_id, new SnapshotSelectionCriteria(All, Noon.AddSeconds(19))))?.Snapshot);
        Assert.Null(await _client.LoadAsync(_id, new SnapshotSelectionCriteria(All, Noon.AddSeconds(-1))));
        Assert.Null(await _client.LoadAsync(_id, new SnapshotSelectionCriteria(19, DateTime.MaxValue, minSequenceNr: 1)));
        Assert.Null(await _client.LoadAsync(_id, new SnapshotSelectionCriteria(All, DateTime.MaxValue, 0, Noon.AddSeconds(301))));
    }

    [Fact]
    public async Task Deletion_of_one_snapshot_respects_its_timestamp()
    {
        await SaveThreeAsync();
        Assert.Equal(300, await DeleteAsync(300, Noon));
        Assert.Equal(300, await DeleteAsync(0, Noon));
        Assert.Equal(20, await DeleteAsync(300, DateTime.MinValue));
        Assert.Null(await DeleteAsync(20, Noon.AddDays(1)));

        async Task<long?> DeleteAsync(long sequenceNr, DateTime timestamp)
        {
            await _client.AskSnapshotsAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata(_id, sequenceNr, timestamp)));
            return (await _client.LoadAsync(_id))?.Metadata.SequenceNr;
        }
    }

    [Theory]
    [InlineData(All, -1, 3)]
    [InlineData(20, 19, 2)]
    [InlineData(20, 300, 1)]
    public async Task Deletion_by_criteria_needs_both_bounds_to_match(long sequenceNr, int seconds, int left)
    {
        await SaveThreeAsync();
        await _client.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots(_id, new SnapshotSelectionCriteria(sequenceNr, Noon.AddSeconds(seconds))));
        Assert.Equal(left, (await _client.KeysAsync("snapshots", _id)).Length);
        Assert.Equal(300, (await _client.LoadAsync(_id))?.Metadata.SequenceNr);
    }

    [Fact]
    public async Task Snapshot_larger_than_a_request_is_saved_replaced_and_deleted_with_its_chunks()
    {
        foreach (var (bytes, chunks) in new[] { (5_000_000, 5), (2 << 20, 2), (0, 0), (40_000, 1) })
        {
            var state = new byte[bytes];
            new Random(bytes).NextBytes(state);
            await _client.SaveAsync(_id, 1, state);
            var loaded = (byte[])(await _client.LoadAsync(_id))!.Snapshot;
            Assert.True(state.AsSpan().SequenceEqual(loaded));
            Assert.Equal(chunks, (await _client.KeysAsync("chunks", _id)).Length);
        }

        await _client.AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots(_id, SnapshotSelectionCriteria.Latest));
        Assert.Empty(await _client.KeysAsync("chunks", _id));
        Assert.Empty(await _client.KeysAsync("uploads", _id));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Snapshot_that_cannot_be_serialized_fails_and_the_older_one_stays(long sequenceNr)
    {
        await _client.SaveAsync(_id, 1, "old", Noon);
        await _client.AskSnapshotsAsync<SaveSnapshotFailure>(new SaveSnapshot(new SnapshotMetadata(_id, sequenceNr, Noon.AddSeconds(1)), new Strict("")));
        Assert.Equal("old", (await _client.LoadAsync(_id))?.Snapshot);
    }

    private Task SaveThreeAsync()
        => Task.WhenAll(new[] { 20, 300, 0 }.Select(number => _client.SaveAsync(_id, number, new Strict($"{number}"), Noon.AddSeconds(number))));
}
