using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Client;
using ActorEtcd.Dispatch;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Akka.Actor;
using Akka.Configuration;

namespace ActorEtcd.Specs.Host.Actors.Client;

/// <summary>Whole nodes, alone in their cluster, over a journal and segments in memory.</summary>
public abstract class NodeSpecBase : LongTimeoutTestKit
{
    protected static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private protected static readonly MemberId Self = new(0xabc);

    private static readonly Config InMemory = ConfigurationFactory.ParseString(
        """
        akka.loglevel = INFO
        akka.stdout-loglevel = OFF
        akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.inmem"
        """);

    private readonly TaskCompletionSource<string> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _fatalCount;

    protected NodeSpecBase(string config = "")
        : base(ConfigurationFactory.ParseString(config).WithFallback(InMemory).WithFallback(EtcdConfig.Default()))
    {
        var members = MemberTable.Of(7, [new(Self, string.Empty, ["http://127.0.0.1:2380"], [])]);
        Settings = NodeSettings.Alone(Self, new ReplicatedState(members, [], []), TimeSpan.FromMilliseconds(200)) with
        {
            Segments = Segments,
            OnFatal = reason =>
            {
                Interlocked.Increment(ref _fatalCount);
                _fatal.TrySetResult(reason);
            },
        };
    }

    private protected EtcdSettings Settings { get; set; }

    private protected MemorySegmentStorage Segments { get; } = new();

    protected IActorRef Root { get; private set; } = ActorRefs.Nobody;

    /// <summary>The number of fatal errors that nodes reported.</summary>
    protected int FatalCount => Volatile.Read(ref _fatalCount);

    protected async Task<EtcdNode> StartAsync()
    {
        var started = new Pending<EtcdNode>();

        // A stopped node's actor name becomes free shortly after Terminated is delivered.
        AwaitAssert(() => Root = EtcdNode.Start(Sys, Settings, started), WaitTimeout);
        var node = await started.Completion.AsTask().WaitAsync(WaitTimeout);

        // A real publication would take a log index and change the member list.
        node.Serving.Published();
        return node;
    }

    /// <summary>Stops the node. The next node recovers its durable state.</summary>
    protected void Stop()
    {
        Watch(Root);
        Sys.Stop(Root);
        ExpectTerminated(Root, WaitTimeout);
    }

    protected Task<string> FatalReasonAsync() => _fatal.Task.WaitAsync(WaitTimeout);

    protected static PutRequest PutOf(string key, string value, LeaseId lease = default)
        => new(Bytes.FromUtf8(key), Bytes.FromUtf8(value), lease);

    protected static RangeRequest All { get; } = new() { Key = new byte[1], RangeEnd = new byte[1] };

    protected static async Task<string[]> ContentAsync(EtcdNode node)
        => [.. (await node.RangeAsync(All)).Kvs.Select(Describe)];

    private static string Describe(ReadOnlyMemory<byte> record)
    {
        var kv = KeyValue.Parse(record.Span);
        return $"{Encoding.UTF8.GetString(kv.Key)}={Encoding.UTF8.GetString(kv.Value)}";
    }
}
