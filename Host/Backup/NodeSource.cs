using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Client;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Host.Backup;

/// <summary>A running node as the uploader sees it.</summary>
internal sealed class NodeSource(
    EtcdNode node, BackupFeed feed, StartupSettings startup, IReadOnlyList<string> clientUrls, ActorSystem system)
    : IBackupSource
{
    public ulong ClusterId => node.Members.ClusterId;

    public ClusterOrigin? Origin => node.Members.Origin;

    public MemberId Self => node.Settings.Raft.Id;

    public int Rank => node.Members.Members.Keys.Count(id => id.CompareTo(Self) < 0);

    public IReadOnlyList<MemberAddress> Addresses =>
    [
        .. from member in node.Members.Members.Values
           orderby member.Id.Value
           from url in member.Id == Self ? OwnUrls(member.PeerUrls) : member.PeerUrls.Concat(member.ClientUrls)
           select new MemberAddress(member.Id.Value, url),
    ];

    public (MemberId Leader, long Term) Leadership => node.Status is var status ? (status.Leader, status.Term) : default;

    public bool IsForced => node.Settings.ForceNewCluster;

    public int FeatureLevel => node.Levels.InUse;

    public long StoreBytes => node.View.Size.TotalBytes;

    public BackupFeed Feed => feed;

    public Task<CapturedBase> CaptureAsync(CancellationToken cancellation) => OffActorAsync(node.CaptureBaseAsync(), cancellation);

    public Task CatchUpAsync(CancellationToken cancellation) => OffActorAsync(node.LinearizeAsync(), cancellation);

    public Task CommitEmptyAsync(CancellationToken cancellation) =>
        OffActorAsync(node.AlarmAsync(new AlarmRequest(AlarmAction.Get, MemberId.None, AlarmType.None)), cancellation);

    public bool MustRelease(Segment segment) => node.Settings.Apply.Space.IsFull && !node.Settings.Segments.TryGet(segment.Id, out _);

    public void ReportCorruption(Segment segment) => system.EventStream.Publish(new VerifySegment(segment.Id));

    // The member table of a copy has the original's URLs. Only a member without peers works with other peer URLs.
    private IEnumerable<string> OwnUrls(IEnumerable<string> listedPeerUrls)
    {
        var mayDiffer = node.Members.Members.Count == 1 && !startup.HasDefaultPeerUrls;
        return (mayDiffer ? startup.PeerUrls : listedPeerUrls).Concat(clientUrls);
    }

    // An actor completes the request, and its thread must not do the uploader's work.
    private static async Task<T> OffActorAsync<T>(ValueTask<T> request, CancellationToken cancellation)
    {
        try
        {
            return await request.AsTask().Observed().WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }
}
