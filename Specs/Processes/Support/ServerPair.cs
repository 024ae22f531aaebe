using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Two member processes on loopback, with etcd as their arbiter.</summary>
internal sealed class ServerPair : ProcessCluster
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private ServerPair(string[] extraFlags)
    {
        Arbiter = Own(ServerKind.Etcd, MemberSettings.Alone(Root, "arbiter"));
        Flags = [$"--arbiter={Arbiter.Settings.ClientUrl}/pairs", .. extraFlags];
        var both = MemberSettings.Together(MemberSettings.Alone(Root, "m1"), MemberSettings.Alone(Root, "m2"));
        First = Own(ServerKind.ActorEtcd, both[0] with { ExtraArguments = Flags });
        Second = Own(ServerKind.ActorEtcd, both[1] with { ExtraArguments = Flags });
    }

    public MemberProcess Arbiter { get; }

    public MemberProcess First { get; }

    public MemberProcess Second { get; }

    /// <summary>The flags of either member's next start.</summary>
    public List<string> Flags { get; }

    /// <summary>Runs the body on a protected pair. If it fails, the members' logs become part of the message.</summary>
    public static async Task RunAsync(Func<ServerPair, Task> body, params string[] extraFlags)
    {
        await using var pair = new ServerPair(extraFlags);
        await pair.GuardAsync(async () =>
        {
            await StartTogetherAsync(pair.Owned);
            await pair.UntilProtectedAsync();
            pair.Flags.Add("--initial-cluster-state=existing");
            await body(pair);
        });
    }

    /// <summary>Waits until the response at that path, whatever its status, contains the text.</summary>
    public static Task<string> UntilAsync(MemberProcess member, string path, string text)
        => Poll.UntilAsync<string>($"{text} at {path} of {member.Settings.Name}", Timeout, async () =>
        {
            using var response = await Http.GetAsync(new Uri(member.Settings.ClientUrl + path));
            var body = await response.Content.ReadAsStringAsync();
            return body.Contains(text, StringComparison.Ordinal) ? body : throw new InvalidOperationException(body);
        });

    /// <summary>Retries until the put is acknowledged, and returns its revision.</summary>
    public static async Task<long> PutAsync(MemberProcess member, string key)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(key) };
        var response = await Poll.UntilAsync<PutResponse>($"a put at {member.Settings.Name}", Timeout, async () =>
        {
            await using var channel = await member.ConnectAsync();
            return await channel.UnaryAsync(EtcdMethods.Put, put, Timeout);
        });
        return response.Header.Revision;
    }

    public Task UntilProtectedAsync() => UntilAsync(First, "/safe-to-stop", "\"failureTolerance\":1");
}
