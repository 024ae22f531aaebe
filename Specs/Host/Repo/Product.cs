using System.Reflection;

namespace ActorEtcd.Specs.Host.Repo;

/// <summary>The libraries that are shipped.</summary>
internal static class Product
{
    /// <summary>The assemblies in the library packages.</summary>
    public static Assembly[] Packaged { get; } =
    [
        .. "Primitives Storage.Primitives Client Api Core Storage Member Server Backup TestKit".Split()
            .Concat(["DistributedLock", "ServiceDiscovery"])
            .Select(static name => Assembly.Load($"ActorEtcd.{name}")),
    ];

    public static Assembly[] Assemblies { get; } = [.. Packaged, Assembly.Load("ActorEtcd.Tools")];
}
