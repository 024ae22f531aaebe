using ActorEtcd.Client;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Member.AkkaPersistence.Sql;

/// <summary>The plug-in beside Akka.Persistence.Sql on PostgreSQL.</summary>
[Trait("Category", "Processes")]
[Trait("Speed", "Slow")]
public sealed class SqlOracleSpec(PostgresFixture postgres, ITestOutputHelper output) : IClassFixture<PostgresFixture>
{
    [PostgresTheory]
    [InlineData(null, 100)]
    [InlineData(ServerKind.ActorEtcd, 200)]
    [InlineData(ServerKind.Etcd, 300)]
    public async Task Generated_history_gives_the_results_of_Sql_through_restarts(ServerKind? remote, int firstSeed)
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
}
