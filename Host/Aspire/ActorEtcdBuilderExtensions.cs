using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds ActorEtcd to an AppHost.</summary>
public static class ActorEtcdBuilderExtensions
{
    private const string Client = ActorEtcdResource.ClientEndpoint;
    private const int MembersMax = 7;

    /// <summary>
    /// Runs a cluster on loopback, with the program <c>actor-etcd</c> of the <c>PATH</c> and temporary data.
    /// A published application takes the connection string from the parameter <c>NAME-endpoints</c> instead.
    /// </summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="members">The number of members, from 1 to 7.</param>
    /// <param name="port">The first of the members' consecutive client ports. By default, they take free ports.</param>
    public static IResourceBuilder<ActorEtcdResource> AddActorEtcd(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int members = 1, int? port = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(members, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(members, MembersMax);
        if (builder.ExecutionContext.IsPublishMode)
        {
            var endpoints = builder.AddParameter($"{name}-endpoints").Resource;
            return builder.AddResource(new ActorEtcdResource(name, [], ReferenceExpression.Create($"{endpoints}")));
        }

        // Aspire's proxy would accept connections for a stopped member, and so delay the clients' failover.
        var executables = Enumerable.Range(0, members)
            .Select(index => builder.AddExecutable($"{name}-{index + 1}", "actor-etcd", ".")
                .WithHttpEndpoint(port + index ?? LoopbackPorts.ForClients(), name: Client, isProxied: false)
                .WithHealthAndDashboard())
            .ToArray();
        var cluster = new ActorEtcdResource(name, executables, ClientUrlsOf(executables));
        builder.Services.AddKeyedSingleton(name, (services, _) =>
            new ClusterFolder(cluster, services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped));

        // The members would otherwise outlive the AppHost, and keep their temporary files open.
        builder.Configuration["DcpPublisher:WaitForResourceCleanup"] ??= "true";
        foreach (var (index, member) in executables.Index())
        {
            member.WithParentRelationship(cluster).WithEnvironment(context =>
            {
                var folder = context.ExecutionContext.Services.GetRequiredKeyedService<ClusterFolder>(name);
                folder.Configure(index, context.EnvironmentVariables);
            });
        }

        // An error in the folder then stops the AppHost, instead of appearing only in each member's log.
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
            Task.FromResult(start.Services.GetRequiredKeyedService<ClusterFolder>(name)));

        var monitor = new ClusterMonitor(cluster);
        builder.Services.AddHealthChecks().AddCheck($"{name}_check", monitor);
        return builder.AddResource(cluster)
            .WithInitialState(new() { ResourceType = "ActorEtcd", Properties = [] })
            .WithHealthCheck($"{name}_check")
            .OnInitializeResource((_, initialize, stop) => monitor.RunAsync(initialize, stop));
    }

    /// <summary>Keeps the data between runs.</summary>
    /// <param name="path">Relative to the AppHost's folder. It is created if it does not exist.</param>
    public static IResourceBuilder<ActorEtcdResource> WithDataDirectory(
        this IResourceBuilder<ActorEtcdResource> cluster, string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        cluster.Resource.DataDirectory = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        return cluster;
    }

    /// <summary>Runs this executable instead of the <c>actor-etcd</c> of the <c>PATH</c>.</summary>
    /// <param name="path">Relative to the AppHost's folder.</param>
    public static IResourceBuilder<ActorEtcdResource> WithProgram(
        this IResourceBuilder<ActorEtcdResource> cluster, string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var program = Path.GetFullPath(path, cluster.ApplicationBuilder.AppHostDirectory);
        return cluster.WithMembers(member => member.WithCommand(program));
    }

    /// <summary>Configures each member, for example with <c>WithArgs</c> for further flags.</summary>
    public static IResourceBuilder<ActorEtcdResource> WithMembers(
        this IResourceBuilder<ActorEtcdResource> cluster, Action<IResourceBuilder<ExecutableResource>> configure)
    {
        foreach (var member in cluster.Resource.Members)
        {
            configure(member);
        }

        return cluster;
    }

    /// <summary>Runs one member in a container. Its data is in <c>/var/lib/etcd</c>.</summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="image">An image of ActorEtcd, with its tag.</param>
    /// <param name="port">The client port on the host. By default, it is a free one.</param>
    public static IResourceBuilder<ActorEtcdContainerResource> AddActorEtcdContainer(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, string image, int? port = null)
        => builder.AddResource(new ActorEtcdContainerResource(name))
            .WithImage(image)
            .WithHttpEndpoint(port, targetPort: 2379, Client)
            .WithEndpoint(Client, endpoint => endpoint.Transport = "http2")
            .WithHealthAndDashboard();

    private static IResourceBuilder<T> WithHealthAndDashboard<T>(this IResourceBuilder<T> member)
        where T : IResourceWithEndpoints
        => member.WithHttpHealthCheck("/health", endpointName: Client)
            .WithUrlForEndpoint(Client, _ => new() { Url = "/dashboard/", DisplayText = "Dashboard" });

    private static ReferenceExpression ClientUrlsOf(IEnumerable<IResourceBuilder<ExecutableResource>> members)
        => members.Select(static member => ReferenceExpression.Create($"{member.GetEndpoint(Client)}"))
            .Aggregate(static (urls, next) => ReferenceExpression.Create($"{urls},{next}"));
}
