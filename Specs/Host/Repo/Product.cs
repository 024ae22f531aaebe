using System.Reflection;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>The libraries that are shipped.</summary>
internal static class Product
{
    /// <summary>The assemblies in the library packages.</summary>
    public static Assembly[] Packaged { get; } =
    [
        .. "Core Storage Member Client Server Backup TestKit DistributedLock ServiceDiscovery".Split()
            .Select(static name => Assembly.Load($"ActorEtcd.{name}")),
    ];

    public static Assembly[] Assemblies { get; } = [.. Packaged, Assembly.Load("ActorEtcd.Tools")];
}
