using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>A cluster of one member in a container.</summary>
public sealed class ActorEtcdContainerResource : ContainerResource, IResourceWithConnectionString
{
    internal ActorEtcdContainerResource(string name)
        : base(name)
    {
    }

    /// <summary>The member's client URL.</summary>
    public ReferenceExpression ConnectionStringExpression
        => ReferenceExpression.Create($"{new EndpointReference(this, ActorEtcdResource.ClientEndpoint)}");
}
