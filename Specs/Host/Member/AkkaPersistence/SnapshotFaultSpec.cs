using ActorEtcd.Client;
using ActorEtcd.Host.Member.AkkaPersistence;
using Akka.Persistence;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence;

/// <summary>Snapshots of three chunks, with interrupted, repeated and concurrent requests.</summary>
public sealed class SnapshotFaultSpec : IClassFixture<EmbeddedFixture>
{
    private const int Chunks = 3;

    private readonly FakeTimeProvider _time = new();
    private readonly FaultyStore _here;
    private readonly FaultyStore _there;

    public SnapshotFaultSpec(EmbeddedFixture fixture)
    {
        _here = new FaultyStore(fixture.System, FaultyStore.NewSettings());
        _there = new FaultyStore(fixture.System, _here.Settings);
    }

    [Fact]
    public async Task Save_interrupted_at_any_request_keeps_the_old_snapshot_and_the_next_save_removes_its_chunks()
    {
        for (var allowed = 0; allowed <= 5; allowed++)
        {
            await SaveAsync(_there, "p", 'o');
            Assert.Equal((Chunks, 0), await CountAsync());
            await InterruptAsync(allowed);
            Assert.Equal('o', await LoadAsync(_there));
        }
    }

    [Fact]
    public async Task Chunks_of_an_id_that_never_saves_again_are_removed_after_an_hour()
    {
        await InterruptAsync(allowed: 3);
        await SaveAsync(_there, "other", 'o');
        Assert.Equal((Chunks + 2, 1), await CountAsync());

        _time.Advance(TimeSpan.FromMinutes(61));
        await SaveAsync(_there, "other", 'o');
        Assert.Equal((Chunks, 0), await CountAsync());
    }

    [Fact]
    public async Task Save_whose_responses_are_lost_succeeds()
    {
        _here.LoseResponses();
        await SaveAsync(_here, "p", 'o');
        await SaveAsync(_here, "p", 'n');
        Assert.Equal('n', await LoadAsync(_there));
        Assert.Equal((Chunks, 0), await CountAsync());
    }

    [Fact]
    public async Task Late_copies_of_the_requests_of_a_save_change_nothing()
    {
        var sent = new List<EtcdTransaction>();
        _here.Send = transaction =>
        {
            sent.Add(transaction);
            return FaultyStore.Deliver(transaction);
        };
        await SaveAsync(_here, "p", 'n');
        foreach (var transaction in sent)
        {
            await FaultyStore.Deliver(transaction);
        }

        Assert.Equal((Chunks, 0), await CountAsync());
        Assert.Equal('n', await LoadAsync(_there));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    public async Task Upload_that_another_save_has_removed_is_not_committed(int requests)
    {
        Before(requests, () => SaveAsync(_there, "p", 'o'));
        await Assert.ThrowsAsync<InvalidOperationException>(() => SaveAsync(_here, "p", 'n'));
        Assert.Equal('o', await LoadAsync(_there));
        Assert.Equal((Chunks, 0), await CountAsync());
    }

    [Fact]
    public async Task Load_of_a_snapshot_that_is_replaced_meanwhile_returns_the_new_one()
    {
        await SaveAsync(_there, "p", 'o');
        Before(requests: 2, () => SaveAsync(_there, "p", 'n'));
        Assert.Equal('n', await LoadAsync(_here));
    }

    [Fact]
    public async Task Load_of_a_snapshot_with_a_missing_chunk_fails()
    {
        await SaveAsync(_there, "p", 'o');
        await _there.Transaction().ThenDelete((await ListAsync(_there.Keys.Chunks("p")))[1].Key).CommitAsync();
        await Assert.ThrowsAsync<InvalidDataException>(() => LoadAsync(_there));
    }

    // Runs the action once, after this many requests of this node.
    private void Before(int requests, Func<Task> action) => _here.Send = async transaction =>
    {
        await (requests-- == 0 ? action() : Task.CompletedTask);
        return await FaultyStore.Deliver(transaction);
    };

    private Task InterruptAsync(int allowed)
    {
        Before(allowed, static () => throw new EtcdException(EtcdError.PermissionDenied));
        return Assert.ThrowsAsync<EtcdException>(() => SaveAsync(_here, "p", 'n'));
    }

    private Task SaveAsync(FaultyStore store, string id, char fill) => new SnapshotLog(store, _time).SaveAsync(
        store.Fence(id), new SnapshotMetadata(id, 1, DateTime.UnixEpoch), new Payload(4, string.Empty, [.. Enumerable.Repeat((byte)fill, 40_000)]), CancellationToken.None);

    private async Task<char> LoadAsync(FaultyStore store)
    {
        var data = (await new SnapshotLog(store, _time).LoadAsync("p", SnapshotSelectionCriteria.Latest, CancellationToken.None))!.Value.Payload.Data;
        Assert.Equal(40_000, data.Length);
        return (char)Assert.Single(data.Distinct());
    }

    private async Task<(int Chunks, int Uploads)> CountAsync()
        => ((await ListAsync(_there.Keys.Chunks(string.Empty)[..^1])).Length, (await ListAsync(_there.Keys.Uploads)).Length);

    private async Task<EtcdEntry[]> ListAsync(string prefix) => [.. (await _there.GetAsync(EtcdRange.Prefix(prefix), CancellationToken.None)).Entries];
}
