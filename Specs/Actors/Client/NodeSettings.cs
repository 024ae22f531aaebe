using ActorEtcd.Apply;
using ActorEtcd.Client;
using ActorEtcd.Lease;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Raft;
using ActorEtcd.Requests;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Specs.Actors.Client;

/// <summary>Settings of nodes in specs: alone in their cluster, over segments in memory.</summary>
internal static class NodeSettings
{
    public static EtcdSettings Alone(MemberId self, ReplicatedState bootstrap, TimeSpan electionTimeout) => new()
    {
        Raft = new RaftSettings
        {
            Id = self,
            InitialConfiguration = RaftConfiguration.OfVoters(self),
            HeartbeatInterval = electionTimeout / 10,
            ElectionTimeout = electionTimeout,
        },
        Bootstrap = bootstrap,
        Peers = new PeerBook(MemberTable.Of(1, [])),
        Segments = new MemorySegmentStorage(),
        Watch = new WatchSettings(TimeSpan.FromMinutes(10), 1024 * 1024),
        Lease = new LeaseSettings(self, electionTimeout, TimeSpan.FromSeconds(7)),
        Requests = RequestSettings.For(electionTimeout),
        Apply = new ApplySettings(10_000),
        RequestIds = new RequestIds(self, DateTimeOffset.UnixEpoch),
        OnFatal = static reason => throw new NodeFailedException(reason),
    };
}
