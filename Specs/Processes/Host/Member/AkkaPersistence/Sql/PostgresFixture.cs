using System.Diagnostics;
using System.Reflection;
using ActorEtcd.Specs.Host.Member.AkkaPersistence;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Configuration;
using Npgsql;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.AkkaPersistence.Sql;

/// <summary>A PostgreSQL server on loopback, for Akka.Persistence.Sql.</summary>
public sealed class PostgresFixture : IAsyncLifetime
{
    private const string Installations = "/usr/lib/postgresql";

    // initdb creates it, as the user that the server runs as.
    private readonly string _data = Path.Combine(Path.GetTempPath(), $"actor-etcd-specs-{PluginClient.Unique()}");
    private readonly int _port = FreePorts.Next();

    internal static string? Programs { get; } = Directory.Exists(Installations)
        ? Directory.GetFiles(Installations, "initdb", SearchOption.AllDirectories).Select(Path.GetDirectoryName).Max()
        : null;

    private ChildProcess? Server { get; set; }

    public async Task InitializeAsync()
    {
        if (Programs is null)
        {
            return;
        }

        await using var initialization = Start("initdb", "-U", "specs", "--auth", "trust", "--no-sync", "--encoding", "UTF8", "--no-locale");
        Assert.True(await initialization.ExitCodeAsync(PluginFixture.WaitTimeout) == 0, initialization.Log);
        Server = Start("postgres", "-h", "127.0.0.1", "-p", $"{_port}", "-k", string.Empty, "-F");
        await Server.WaitForLineAsync("ready to accept connections");
    }

    public async Task DisposeAsync()
    {
        if (Server is not null)
        {
            await Server.EndAsync(ChildProcess.SignalInterrupt);
            await Server.DisposeAsync();
            Directory.Delete(_data, recursive: true);
        }
    }

    /// <summary>Creates a database, and returns the settings of the plug-ins named <c>sql</c> for it.</summary>
    public async Task<Config> NewDatabaseAsync()
    {
        // Idle connections to earlier databases would use up the server's limit.
        NpgsqlConnection.ClearAllPools();
        var (server, name) = ($"Host=127.0.0.1;Port={_port};Username=specs;Timeout=120;Command Timeout=120;Database=", $"d{PluginClient.Unique()}");
        await using var source = NpgsqlDataSource.Create($"{server}postgres");
        await source.CreateCommand($"create database {name}").ExecuteNonQueryAsync();
        var common = $"connection-string = \"{server}{name}\", provider-name = PostgreSQL, auto-initialize = true, circuit-breaker {{ call-timeout = 2m, max-failures = 1000 }}";
        return ConfigurationFactory.ParseString($$"""
            akka.persistence.journal.sql { {{common}} }
            akka.persistence.snapshot-store.sql { {{common}} }
            akka.persistence.query.journal.sql {
              {{common}}
              write-plugin = akka.persistence.journal.sql
              refresh-interval = 20ms
              query-throttle-timeout = 2m
              journal-sequence-retrieval { query-delay = 20ms, max-tries = 2, ask-timeout = 2m }
            }
            """).WithFallback(Defaults("persistence")).WithFallback(Defaults("snapshot"));

        static Config Defaults(string file) => ConfigurationFactory.FromResource($"Akka.Persistence.Sql.{file}.conf", Assembly.Load("Akka.Persistence.Sql"));
    }

    // PostgreSQL refuses to run as root.
    private ChildProcess Start(string program, params string[] arguments)
    {
        string[] user = Environment.IsPrivilegedProcess ? ["--reuid", "postgres", "--regid", "postgres", "--clear-groups"] : [];
        return new ChildProcess(new ProcessStartInfo("setpriv") { WorkingDirectory = "/" }, [.. user, Path.Combine(Programs!, program), "-D", _data, .. arguments]);
    }
}

public sealed class PostgresTheoryAttribute : TheoryAttribute
{
    public PostgresTheoryAttribute() => Skip = PostgresFixture.Programs is null ? SpecEnvironment.SkipWithout("PostgreSQL") : null;
}
