using System.Collections.Concurrent;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Lease;
using ActorEtcd.Messages;
using ActorEtcd.Requests;
using ActorEtcd.Specs.Actors.Client;
using ActorEtcd.Specs.Actors.Raft;
using Akka.Actor;

namespace ActorEtcd.Specs.Host.Actors.Client;

/// <summary>
/// A node that sees committed commands only after a read barrier. This object answers at once in place of its actors.
/// The users "root" and "u" have the password "pw", and "u" may use the key "own".
/// </summary>
internal sealed class LaggingNode : MinimalActorRef, IReadObserver
{
    public static readonly byte[] Hash = Bcrypt.Hash("pw"u8, Bcrypt.CostMin);
    public static readonly Bytes Own = Bytes.FromUtf8("own");

    public LaggingNode(bool hasAuth = true, bool serves = true)
    {
        Edge = new EdgeNode(this, settings => settings with
        {
            AuthTokens = Tokens,
            Reads = this,
            Requests = settings.Requests with { RequestTimeout = TimeSpan.FromSeconds(60) },
        });
        Tokens.Users["root-token"] = "root";
        Apply(
            new AuthRequest.UserAdd("root", Convert.ToBase64String(Hash)),
            new AuthRequest.UserGrantRole("root", "root"),
            new AuthRequest.UserAdd("u", Convert.ToBase64String(Hash)),
            new AuthRequest.RoleAdd("r"),
            new AuthRequest.RoleGrantPermission("r", new Permission(PermissionType.ReadWrite, Own, default)),
            new AuthRequest.UserGrantRole("u", "r"),
            hasAuth ? new AuthRequest.Enable() : new AuthRequest.Status());
        Node.Serving.CatchingUp();
        if (serves)
        {
            Node.Serving.Published();
        }
    }

    public EdgeNode Edge { get; }

    public EtcdNode Node => Edge.Node;

    public KnownTokens Tokens { get; } = new();

    public ConcurrentQueue<object> Asked { get; } = new();

    public int Barriers => Asked.OfType<AwaitRead>().Count();

    /// <summary>Runs before each answer, and with a null request before the store is read.</summary>
    public Action<object?>? Meanwhile { get; set; }

    public override ActorPath Path => ActorRefs.Nobody.Path;

    public override IActorRefProvider Provider => throw new NotSupportedException();

    public void Commit(params RaftCommand[] commands)
        => Array.ForEach(commands, next => Edge.Store.Apply(Edge.Store.EntryOf(next, requester: AuthInfo.Internal)));

    public void Apply(params RaftCommand[] commands)
    {
        Commit(commands);
        Edge.CatchUp();
    }

    public long RangeBegins()
    {
        Meanwhile?.Invoke(null);
        return 0;
    }

    public void RangeEnded(long begun, bool isSuccess)
    {
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        var (auth, leases) = (Node.Auth, Edge.Store.Applier.Leases);
        LeaseTtl TtlOf(LeaseId id) => leases.KeySetOf(id) is null ? LeaseTtl.NotFound : new LeaseTtl(0, 60);
        Asked.Enqueue(message);
        Meanwhile?.Invoke(message);
        if (message is AwaitRead)
        {
            Edge.CatchUp();
        }

        _ = message switch
        {
            AwaitRead barrier => barrier.Read.TryComplete(true),
            RenewLease renew => renew.Reply.TryComplete(TtlOf(renew.Id)),
            QueryLease query => query.Reply.TryComplete(TtlOf(query.Id)),
            ListLeases list => list.Reply.TryComplete([new LeaseId(1)]),
            ListLeaseKeys list => list.Reply.TryComplete([.. leases.KeySetOf(list.Id)!]),
            CheckLeaseKeys check => check.Reply.TryComplete(
                auth.CheckAll(check.Requester, leases.KeySetOf(check.Ids[0]), check.IsWrite)),
            _ => throw new NotSupportedException($"{message}"),
        };
    }
}
