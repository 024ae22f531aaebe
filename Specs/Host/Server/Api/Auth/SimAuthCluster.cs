using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Member.Hosting;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>Members that apply auth files to the real state machine, without Raft.</summary>
internal sealed class SimAuthCluster(IPasswordHasher hasher)
{
    public AppliedStore Store { get; private set; } = new();

    public AuthState Auth => Store.Applier.Auth;

    /// <summary>The newest of all states of the users.</summary>
    public AuthVersion Version { get; private set; } = new(AuthState.Initial);

    public List<ulong> Members { get; } = [1, 2, 3];

    public SortedDictionary<ulong, AuthFileSync> Running { get; } = [];

    public HashSet<ulong> RunningWithoutFile { get; } = [];

    /// <summary>Whether the running member of a pair commits without the other.</summary>
    public bool ContinuesAlone { get; private set; }

    /// <summary>Those that do nothing, but whose connections have not timed out yet.</summary>
    public HashSet<ulong> Frozen { get; } = [];

    /// <summary>Runs once, just before a member's next command is applied.</summary>
    public Action? Interference { get; set; }

    public RecordedLog Log { get; } = new();

    public SlowHasher.Clock Clock { get; } = new();

    public AuthFileSync Launch(ulong member, string path, IPasswordHasher? own = null)
        => new(AuthFile.Read(path), new Node(this, new(member)), new SlowHasher(own ?? hasher, Clock), Clock, Log);

    public async Task<AuthFileSync> StartAsync(ulong member, string path)
    {
        var sync = Launch(member, path);
        await sync.StartAsync();
        return Running[member] = sync;
    }

    public async Task RefreshAsync(int seconds)
    {
        foreach (var member in Enumerable.Repeat(Running.Values, seconds).SelectMany(static members => members))
        {
            await member.RefreshAsync();
        }
    }

    /// <summary>Refreshes at least so often, and until no member has anything left for bcrypt.</summary>
    public async Task SettleAsync(int seconds)
    {
        for (var (before, rounds) = (TimeSpan.MinValue, 0); before != Clock.Now; rounds++)
        {
            Assert.InRange(rounds, 0, 1000);
            before = Clock.Now;
            await RefreshAsync(seconds);
        }
    }

    public EtcdError Apply(RaftCommand command)
    {
        Store.Apply(Store.EntryOf(command, requester: AuthInfo.Internal));
        var error = Store.Apply().Outcomes[0].Error;
        Version = Version.Append(Auth);
        return error;
    }

    /// <summary>Stops all members, and leaves the users as in data from before the record existed.</summary>
    public void StopAndDropRecord()
    {
        Running.Clear();
        Apply(new DeclareUsersRequest(Auth.Revision, Auth.DeclarationsDigest, Bytes.Empty));
        Assert.True(Auth.Declarations.IsEmpty);
    }

    /// <summary>Continues from a checkpoint of the state.</summary>
    public void Load(Applier state)
    {
        var encoded = ReplicatedStateCodec.Encode(state.CaptureState());
        Store = new(new(), new CheckpointManifest(0, 0, RaftConfiguration.Empty, StoreManifest.Empty, encoded));
        Assert.Equal(state.StateDigest, Store.Applier.StateDigest);
        Version = Version.Append(Auth);
    }

    private sealed class Node(SimAuthCluster cluster, MemberId self) : IAuthCluster
    {
        public MemberId Self => self;

        public IEnumerable<MemberId> Members => cluster.Members.Select(static id => new MemberId(id));

        public AuthState Auth => cluster.Auth;

        public bool ContinuesAlone => cluster.ContinuesAlone;

        public bool IsConnected(MemberId member) => cluster.Running.ContainsKey(member.Value)
            || cluster.RunningWithoutFile.Contains(member.Value)
            || cluster.Frozen.Contains(member.Value);

        public Task LinearizeAsync()
        {
            cluster.ContinuesAlone = cluster.Members.Count == 2 && cluster.Frozen.Count == 1;
            return Task.CompletedTask;
        }

        public Task SubmitAsync(RaftCommand command)
        {
            var interference = cluster.Interference;
            cluster.Interference = null;
            interference?.Invoke();
            var error = cluster.Apply(command);
            return error == EtcdError.None ? Task.CompletedTask : throw new EtcdException(error);
        }
    }
}
