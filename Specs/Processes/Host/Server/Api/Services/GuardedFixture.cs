using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

/// <summary>A server process with auth enabled, and tokens for root and a restricted user.</summary>
public sealed class GuardedFixture : IAsyncLifetime
{
    internal SingleServer Server { get; private set; } = null!;

    public IReadOnlyList<KeyValuePair<string, string>> Root { get; private set; } = [];

    public IReadOnlyList<KeyValuePair<string, string>> User { get; private set; } = [];

    public async Task InitializeAsync()
    {
        Server = await SingleServer.StartAsync(ServerKind.ActorEtcd, GuardedServer.CheapHashes);
        await GuardedServer.EnableWithUserAsync(Server.Channel);
        Root = await GuardedServer.LoginAsync(Server.Channel, "root", "root");
        User = await GuardedServer.LoginAsync(Server.Channel, "u", "pw");
    }

    public async Task DisposeAsync()
    {
        if (Server is not null)
        {
            await Server.DisposeAsync();
        }
    }
}
