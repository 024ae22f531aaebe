using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Services;

/// <summary>One server process, shared by the specs of a class, which use keys of their own.</summary>
public sealed class ServerFixture : IAsyncLifetime
{
    internal SingleServer Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await SingleServer.StartAsync(SpecEnvironment.ServerUnderTest);

    public async Task DisposeAsync()
    {
        if (Server is not null)
        {
            await Server.DisposeAsync();
        }
    }
}
