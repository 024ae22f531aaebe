using ActorEtcd.Host.Member.Hosting.Clustering;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;

namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>Leaves downing to the <see cref="DowningActor"/>, with the settings of Akka's resolver.</summary>
internal sealed class QuorumDowningProvider(ActorSystem system, Cluster cluster) : IDowningProvider
{
    private readonly SplitBrainResolverProvider _akkaResolver = new(system, cluster);

    public TimeSpan DownRemovalMargin => _akkaResolver.DownRemovalMargin;

    /// <summary>None: <see cref="ClusteringExtension"/> starts the actor, once the store exists.</summary>
    public Props? DowningActorProps => null;
}
