using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>A cluster whose members run as executables on this machine.</summary>
public sealed class ActorEtcdResource : Resource, IResourceWithConnectionString
{
    internal const string ClientEndpoint = "client";

    internal ActorEtcdResource(
        string name, IReadOnlyList<IResourceBuilder<ExecutableResource>> members, ReferenceExpression connectionString)
        : base(name)
    {
        Members = members;
        ConnectionStringExpression = connectionString;
    }

    /// <summary>The members' client URLs, separated by commas.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }

    internal IReadOnlyList<IResourceBuilder<ExecutableResource>> Members { get; }

    /// <summary>Null if the data is temporary.</summary>
    internal string? DataDirectory { get; set; }
}
