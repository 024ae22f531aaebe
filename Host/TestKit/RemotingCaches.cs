using System.Reflection;
using Akka.Actor;
using Akka.Remote;

namespace ActorEtcd.TestKit;

/// <summary>
/// Akka.Remote caches actor references per thread and never clears them, so a terminated system lives as long as any
/// thread that it has used. The cache is private. If a later Akka.NET differs, only the memory stays in use.
/// </summary>
internal static class RemotingCaches
{
    private static readonly Type? Extension
        = Type.GetType("Akka.Remote.Serialization.ActorRefResolveThreadLocalCache, Akka.Remote");

    public static void Clear(ActorSystem? terminated)
    {
        if (terminated is ExtendedActorSystem { Provider: IRemoteActorRefProvider provider }
            && Extension?.GetField("_current", BindingFlags.Instance | BindingFlags.NonPublic) is { } caches
            && Extension.GetConstructor([typeof(IRemoteActorRefProvider)]) is { } create
            && terminated.TryGetExtension(Extension, out var extension))
        {
            // An empty one takes its place, for a connection that is still closing.
            using var used = caches.GetValue(extension) as IDisposable;
            caches.SetValue(extension, caches.GetValue(create.Invoke([provider])));
        }
    }
}
