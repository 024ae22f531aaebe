using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

// Scans, typed values, caches, the texts of errors, and maintenance. The manual shows some of this code.
public abstract partial class EtcdContract
{
    private static readonly EtcdRange Jobs = EtcdRange.Prefix("jobs/");

    [Fact]
    public async Task Read_of_a_missing_key_has_the_revision_of_the_store()
    {
        var revision = await Etcd.PutAsync("other", "1", CancellationToken.None);

        var read = await Etcd.ReadAsync("missing");

        Assert.Equal((revision, 0), (read.Revision, read.Entries.Length));
        Assert.Equal(revision, (await Etcd.ScanPagesAsync(Jobs).SingleAsync()).Revision);
    }

    [Theory]
    [InlineData(1, "1|2|3|4")]
    [InlineData(2, "1,2|3,4")]
    [InlineData(3, "1,2,3|4")]
    public async Task Scan_beside_writes_stays_at_its_first_revision(int pageSize, string expected)
    {
        var revision = await PutJobsAsync();
        List<string> pages = [];

        await foreach (var page in Etcd.ScanPagesAsync(Jobs, pageSize))
        {
            Assert.Equal(revision, page.Revision);
            pages.Add(string.Join<EtcdEntry>(',', page.Entries));
            await Etcd.Transaction().ThenDelete("jobs/c").ThenPut("jobs/z", "5").CommitAsync();
        }

        Assert.Equal(expected, string.Join('|', pages));
        Assert.Equal("4", (await Etcd.ScanPagesAsync(Jobs, revision: revision).SingleAsync()).Entries[^1]);
    }

    [Fact]
    public async Task Scan_whose_revision_is_compacted_fails_and_names_it()
    {
        var revision = await PutJobsAsync();
        await using var pages = Etcd.ScanPagesAsync(Jobs, pageSize: 1).GetAsyncEnumerator();
        Assert.True(await pages.MoveNextAsync());

        await Etcd.CompactAsync(await Etcd.PutAsync("other", "1"));

        await NamesAsync(EtcdError.Compacted, $"at revision {revision}", () => pages.MoveNextAsync().AsTask());
    }

    [Fact]
    public async Task Scan_of_the_manual_sums_the_values()
    {
        var (etcd, total, stopping) = (Etcd, 0, CancellationToken.None);
        await PutJobsAsync();

        await foreach (var entry in etcd.ScanAsync(EtcdRange.Prefix("jobs/"), stopping))
        {
            total += entry.AsJson<int>().Value;
        }

        Assert.Equal(10, total);
    }

    [Fact]
    public async Task Typed_entry_guards_a_transaction_until_its_key_changes()
    {
        var etcd = Etcd;
        await etcd.PutJsonAsync("stock/pens", 5);

        var stock = await etcd.GetJsonEntryAsync<int>("stock/pens") ?? throw new KeyNotFoundException();
        var sale = etcd.Transaction()
            .IfUnchanged(stock)
            .ThenPutJson(stock.Key, stock.Value - 1, stock.Lease)
            .ThenDelete("carts/ann")
            .ElseGet(stock.Key);
        var result = await sale.CommitAsync();

        Assert.True(result.Succeeded);
        var again = await sale.ElsePutJson("late", true).CommitAsync();
        Assert.Equal(stock with { Value = 4, ModRevision = result.Revision }, again.Entries.Single().AsJson<int>());
        Assert.Equal("true", await etcd.GetAsync("late"));
        Assert.True((await etcd.Transaction().IfUnchanged(again.Entries.Single()).CommitAsync()).Succeeded);
        Assert.Null(await etcd.GetJsonEntryAsync<int>("missing"));
    }

    [Fact]
    public async Task Cache_follows_its_prefix_through_bad_values_and_an_interruption()
    {
        var etcd = Etcd;
        await etcd.Transaction().ThenPut("limits/ann", "1").ThenPut("limits/ben", "many").CommitAsync();

        await using var limits = await etcd.CacheAsync<int>("limits/");
        var limit = limits.Values.GetValueOrDefault("limits/ann", 100);

        var first = limits.Values;
        Assert.Equal((1, 1), (limit, first.Count));
        Assert.Contains("\"limits/ben\"", limits.Errors["limits/ben"].Message, StringComparison.Ordinal);
        await store.InterruptAsync();
        var swap = await etcd.Transaction().ThenPut("limits/ann", "few").ThenPut("limits/ben", "2").CommitAsync();
        await limits.WaitForRevisionAsync(swap.Revision).WaitAsync(Application.WaitTimeout);
        Assert.Equal("limits/ben 2, limits/ann", Describe());

        await etcd.DeleteAsync("limits/ann");
        await limits.WaitForRevisionAsync(swap.Revision + 1).WaitAsync(Application.WaitTimeout);
        Assert.Equal(("limits/ben 2", 1), (Describe(), first["limits/ann"]));
        await Poll.UntilAsync("the health", Application.WaitTimeout, () => Task.FromResult(!limits.IsStale));

        var waiting = limits.WaitForRevisionAsync(long.MaxValue);
        await limits.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);

        string Describe() => string.Join(", ", limits.Values.Select(static one => $"{one.Key} {one.Value}")
            .Concat(limits.Errors.Keys.Select(static key => $"{key}")));
    }

    [Fact]
    public async Task Refusals_name_their_key_or_limit_and_are_not_transient()
    {
        var many = Enumerable.Range(0, 129).Aggregate(Etcd.Transaction(), static (txn, n) => txn.ThenPut($"{n}", "1"));
        var put = Etcd.Transaction().ThenPut("a\n", "1");

        await NamesAsync(EtcdError.TooManyOps, "has 129 .* max-txn-ops is 128", () => many.CommitAsync());
        await NamesAsync(EtcdError.DuplicateKey, @"""a\\n"" twice", () => put.ThenPut("a\n", "2").CommitAsync());
        await NamesAsync(
            EtcdError.DuplicateKey, @"""a\\n"" and deletes", () => put.ThenDelete(EtcdRange.Prefix("a")).CommitAsync());
        await NamesAsync(
            EtcdError.RequestTooLarge,
            @"""big"" has 16\d{5} bytes, and max-request-bytes is 1572864",
            () => Etcd.PutAsync("big", new byte[1600 * 1024]));
        await NamesAsync(EtcdError.LeaseNotFound, @"""a"" with the", () => Etcd.PutAsync("a", "1", new LeaseId(9)));
    }

    [Fact]
    public async Task Json_of_another_type_is_refused_with_its_key()
    {
        await Etcd.PutJsonAsync("text", "a");
        Func<Task>[] reads =
        [
            () => Etcd.GetJsonAsync<int>("text"),
            () => Etcd.GetJsonEntryAsync<int>("text"),
            () => Etcd.UpdateAsync<int>("text", static n => n + 1),
        ];

        foreach (var read in reads)
        {
            var refusal = await Assert.ThrowsAsync<JsonException>(read);
            Assert.StartsWith("The key \"text\"", refusal.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Json_update_that_returns_a_task_writes_nothing()
    {
        await Etcd.PutAsync("old", "1");

        foreach (var key in new[] { "old", "new" })
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => Etcd.UpdateAsync<object>(key, Task.FromResult));
        }

        Assert.Equal("1", Assert.Single(await Etcd.RangeAsync(EtcdRange.All)));
    }

    [Fact]
    public async Task Compaction_can_be_repeated_and_refuses_a_future_revision()
    {
        var (first, second) = (await Etcd.PutAsync("a", "1"), await Etcd.PutAsync("a", "2"));

        await Etcd.CompactAsync(second);
        await Etcd.CompactAsync(second);

        await RefusedAsync(EtcdError.Compacted, () => Etcd.RangeAsync("a", revision: first));
        await NamesAsync(EtcdError.FutureRev, $"revision {second + 100}", () => Etcd.CompactAsync(second + 100));
    }

    [Fact]
    public async Task Status_of_a_single_member_names_it_as_the_leader()
    {
        var revision = await Etcd.PutAsync("a", "1");

        var status = await Etcd.StatusAsync();

        Assert.Equal((status.Member, revision), (status.Leader, status.Revision));
        Assert.True(!status.Leader.IsNone && status.UsedBytes > 0);
    }

    [Fact]
    public async Task Snapshot_replaces_its_file_only_when_it_is_complete()
    {
        using var folder = new TempDir();
        var path = Path.Combine(folder.Path, "snapshot.db");
        await File.WriteAllTextAsync(path, "earlier");
        var revision = await Etcd.PutAsync("a", new byte[200_000]);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Etcd.SaveSnapshotAsync(path, new(true)));
        Assert.Equal("earlier", await File.ReadAllTextAsync(path));
        var size = await Etcd.SaveSnapshotAsync(path);

        Assert.Equal((path, size), (Assert.Single(Directory.GetFiles(folder.Path)), new FileInfo(path).Length));
        SnapshotHash.Verify(path);
        using var database = EtcdDatabase.Open(path);
        Assert.Equal(revision, database.Records().Last().Revision.Main);
    }

    private static async Task NamesAsync(EtcdError error, string pattern, Func<Task> request)
    {
        var refusal = await RefusedAsync(error, request);
        Assert.Matches(pattern, refusal.Message);
        Assert.False(refusal.IsTransient);
    }

    // The second key is the first that can follow the first.
    private async Task<long> PutJobsAsync() => (await Etcd.Transaction()
        .ThenPut("jobs/a", "1").ThenPut("jobs/a\0", "2").ThenPut("jobs/b", "3").ThenPut("jobs/c", "4")
        .ThenPut("jobs0", "9").CommitAsync()).Revision;
}
