using System.Collections;
using System.Net;
using System.Reflection;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Net.Http2;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Host.Server.Net.Http2;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Net.Http2.Http2Client;

namespace ActorEtcd.Specs.Processes.Host.Server.Net.Http2;

/// <summary>No input trips an assertion, so this spec corrupts a connection's private state.</summary>
public sealed class ConnectionAssertionSpec
{
    [Fact]
    public async Task Failed_assertion_in_a_connection_is_logged_and_ends_only_that_connection()
    {
        using var node = new Node();
        using var lines = new MemoryStream();
        using var log = new LogWriter(Stream.Synchronized(lines), LogSeverity.Info, json: true, TimeProvider.System);
        var exit = new ServerExit();
        var flags = FlagParser.Parse(ServerFlags.All, node.Arguments(), new Dictionary<string, string>(), _ => { });
        await using EtcdServer server = await EtcdServer.StartAsync(ServerOptionsReader.Read(flags), log, exit);
        var address = new IPEndPoint(IPAddress.Loopback, new Uri(node.ClientUrl).Port);
        await using Http2Client broken = await ConnectAsync(address);
        await PutAsync(broken, 1);
        ServerConnection connection = OnlyConnectionOf(server);
        await using Http2Client other = await ConnectAsync(address);
        long revision = await PutAsync(other, 1);

        PoolOpenStream(connection);
        await broken.SendAsync(Put(3));

        Assert.Null(await broken.ReceiveAsync());
        await Poll.UntilAsync("the assertion in the log", GrpcTestClient.WaitTimeout, () => Task.FromResult(
            Encoding.UTF8.GetString(lines.ToArray()).Contains("would share a stream", StringComparison.Ordinal)));
        await using Http2Client later = await ConnectAsync(address);
        Assert.Equal(revision + 1, await PutAsync(other, 3));
        Assert.Equal(revision + 2, await PutAsync(later, 1));
        Assert.False(exit.Code.IsCompleted);
    }

    private static void PoolOpenStream(ServerConnection connection)
    {
        lock (Field<Lock>(connection, "_gate"))
        {
            // Otherwise the periodic check could discard the stream before the request takes it.
            connection.Account!.Link.Connection = null;
            var pool = Field<StreamPool>(connection, "_pool");
            Field<Stack<ServerStream>>(pool, "_idle").Push(new ServerStream(connection, requests: null!));
        }
    }

    private static ServerConnection OnlyConnectionOf(EtcdServer server)
    {
        object listener = Field<IList>(Field<object>(server.Surface, "_listeners"), "_listeners")[0]!;
        var budgets = Field<ClientBudgets>(Field<IList>(listener, "_ports")[0]!, "_budgets");
        return (ServerConnection)Assert.Single(Field<HashSet<ClientAccount>>(budgets, "_accounts")).Link.Connection!;
    }

    private static T Field<T>(object owner, string name)
        => (T)owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(owner)!;

    private static async Task<long> PutAsync(Http2Client client, int stream)
    {
        await client.SendAsync(Put(stream));
        return PutResponse.Parser.ParseFrom((await client.ResponseAsync(stream)).Body.AsSpan(5)).Header.Revision;
    }

    private static byte[] Put(int stream)
    {
        byte[] request = GrpcTestClient.Frame(new PutRequest { Key = ByteString.CopyFromUtf8("a") }.ToByteArray());
        byte[] head = Frame(Frames.Headers, Frames.EndHeaders, stream, HeadOf("/etcdserverpb.KV/Put"));
        return [.. head, .. Frame(Frames.Data, Frames.EndStream, stream, request)];
    }
}
