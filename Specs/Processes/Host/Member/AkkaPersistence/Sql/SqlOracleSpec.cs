using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Npgsql;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence.Sql;

/// <summary>The plug-in beside Akka.Persistence.Sql on PostgreSQL. The code of <c>docs/embedding/journal-migration.md</c> is repeated here.</summary>
public sealed class SqlOracleSpec(PostgresFixture postgres, ITestOutputHelper output) : IClassFixture<PostgresFixture>
{
    [PostgresTheory]
    [InlineData(null, 100)]
    [LongInlineData(ServerKind.ActorEtcd, 200)]
    [LongInlineData(ServerKind.Etcd, 300)]
    public async Task Generated_history_gives_the_results_of_Sql_through_restarts_and_copies(ServerKind? remote, int firstSeed)
    {
        using var data = new TempDir();
        await using var server = remote is { } kind ? await SingleServer.StartAsync(kind) : null;
        var store = server is null ? EmbeddedFixture.In(data) : $"akka.etcd.endpoints = \"{server.Process.Settings.ClientUrl}\"\n";
        foreach (var seed in SpecEnvironment.Seed is { } given ? [given] : Enumerable.Range(firstSeed, SpecEnvironment.Length(brief: 1, full: 15)))
        {
            output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
            var (history, sql) = (new PluginHistory(seed), await postgres.NewDatabaseAsync());
            await RunAsync(sql, $"/{seed}/", system => history.RunAsync(system, steps: 60));
            await RunAsync(sql, $"/{seed}/", system => history.RunAsync(system, steps: 60), history.CompareAllAsync);
            await RunAsync(sql, $"/{seed}-copy/", CopyInAsync, history.CompareAllAsync);
            await RunAsync(await postgres.NewDatabaseAsync(), $"/{seed}-copy/", CopyOutAsync, history.CompareAllAsync);
        }

        async Task RunAsync(Config sql, string prefix, params Func<ActorSystem, Task>[] steps)
        {
            var system = PluginFixture.CreateWithoutAdapters(ConfigurationFactory.ParseString(store + new EtcdPersistenceOptions { Prefix = prefix }.ToHocon()).WithFallback(sql));
            try
            {
                foreach (var step in steps)
                {
                    await step(system);
                }
            }
            finally
            {
                await system.Terminate();
            }
        }
    }

    [PostgresTheory]
    [InlineData("sql", "etcd")]
    [InlineData("etcd", "sql")]
    public async Task Tag_with_the_separator_of_Sql_fails_the_copy_until_it_is_named(string from, string to)
    {
        using var data = new TempDir();
        var system = PluginFixture.CreateWithoutAdapters((await postgres.NewDatabaseAsync()).WithFallback(EmbeddedFixture.In(data)));
        try
        {
            await new PluginClient(system, from).WriteAsync(new AtomicWrite(new Persistent(PluginClient.Tag("a", "x;y"), 1, "p", manifest: "v2")));
            Assert.Contains("in Tags", (await Assert.ThrowsAsync<InvalidOperationException>(() => CopyAsync())).Message, StringComparison.Ordinal);
            await CopyAsync("x;y");

            var target = new PluginClient(system, to);
            Assert.Single(await target.AllAsync(((ICurrentEventsByTagQuery)target.ReadJournal).CurrentEventsByTag("x;y", Offset.NoOffset())));
            Assert.Empty(await target.AllAsync(((ICurrentEventsByTagQuery)target.ReadJournal).CurrentEventsByTag("x", Offset.NoOffset())));
        }
        finally
        {
            await system.Terminate();
        }

        Task CopyAsync(params string[] tags) => EtcdPersistence.CopyAsync(system, new JournalCopyOptions
        {
            From = PersistencePlugins.Named(from),
            To = PersistencePlugins.Named(to),
            PersistenceIds = [],
            Tags = tags,
            IgnoreManifests = true,
        });
    }

    private static async Task CopyInAsync(ActorSystem system)
    {
        await using var database = NpgsqlDataSource.Create(system.Settings.Config.GetString("akka.persistence.journal.sql.connection-string"));

        var listing = database.CreateCommand("select array(select persistence_id from journal union select persistence_id from snapshot)");
        var copied = await EtcdPersistence.CopyAsync(system, new JournalCopyOptions
        {
            From = PersistencePlugins.Named("sql"),
            To = PersistencePlugins.Named("etcd"),
            PersistenceIds = (string[])(await listing.ExecuteScalarAsync())!,
            Progress = new Progress<JournalCopyProgress>(Console.WriteLine),
        });

        Assert.Equal(PluginHistory.Ids.Length, copied.Ids);
    }

    private static Task CopyOutAsync(ActorSystem system)
        => EtcdPersistence.CopyAsync(system, new JournalCopyOptions { From = PersistencePlugins.Named("etcd"), To = PersistencePlugins.Named("sql") });
}
