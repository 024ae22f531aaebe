using System.Net;
using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Host.Server;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>A member whose actor system terminates unexpectedly.</summary>
public sealed class ActorSystemEndSpec
{
    [Fact]
    public async Task Actor_system_that_terminates_unexpectedly_stops_the_server_with_a_reason()
    {
        using var node = new Node();
        using var lines = new MemoryStream();
        using var log = new LogWriter(Stream.Synchronized(lines), LogSeverity.Info, json: true, TimeProvider.System);
        var exit = new ServerExit();
        FlagValues flags = FlagParser.Parse(ServerFlags.All, node.Arguments(), new Dictionary<string, string>(), _ => { });
        await using EtcdServer server = await EtcdServer.StartAsync(ServerOptionsReader.Read(flags), log, exit);
        using var http = new HttpClient();
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri($"{node.ClientUrl}/livez"))).StatusCode);

        await server.ActorSystem.Terminate();

        Assert.Equal(1, await exit.Code.WaitAsync(TimeSpan.FromSeconds(10)));
        Assert.Contains("the actor system terminated unexpectedly", Encoding.UTF8.GetString(lines.ToArray()), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await http.GetAsync(new Uri($"{node.ClientUrl}/livez"))).StatusCode);
    }
}
