using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;


namespace ActorEtcd.Specs.Processes.Support;

/// <summary>A cluster of one in a directory of its own, with a connection to it.</summary>
internal sealed class SingleServer : IAsyncDisposable
{
    private readonly TempDir _dir = new();

    private SingleServer(ServerKind kind, IReadOnlyList<string> extraArguments)
    {
        Process = MemberProcess.Of(kind, MemberSettings.Alone(_dir.Path) with { ExtraArguments = extraArguments });
    }

    public MemberProcess Process { get; }

    public EtcdChannel Channel { get; private set; } = null!;

    public static async Task<SingleServer> StartAsync(ServerKind kind, params string[] extraArguments)
    {
        var server = new SingleServer(kind, extraArguments);
        try
        {
            await server.Process.StartAndWaitAsync();
            server.Channel = await server.Process.ConnectAsync();

            // The channel sends its preface with its first call, and a member closes a connection that stays silent.
            await MemberProcess.ProbeAsync(server.Channel);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the server, starts it on its data, and connects again.</summary>
    public async Task RestartAsync()
    {
        await Channel.DisposeAsync();
        await Process.KillAsync();
        await Process.StartAndWaitAsync();
        Channel = await Process.ConnectAsync();
        await MemberProcess.ProbeAsync(Channel);
    }

    public async ValueTask DisposeAsync()
    {
        if (Channel != null)
        {
            await Channel.DisposeAsync();
        }

        await Process.DisposeAsync();
        _dir.Dispose();
    }
}
