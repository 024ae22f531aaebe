using System.Reflection;
using System.Runtime.CompilerServices;

#pragma warning disable RS0016, RS0041 // The API of these types is listed with ActorEtcd.Core.
[assembly: TypeForwardedTo(typeof(ActorEtcd.Bytes))]
[assembly: TypeForwardedTo(typeof(ActorEtcd.EtcdError))]
[assembly: TypeForwardedTo(typeof(ActorEtcd.LeaseId))]
[assembly: TypeForwardedTo(typeof(ActorEtcd.MemberId))]
#pragma warning restore RS0016, RS0041

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>
/// Serializers store assembly names. Watch events have the former one up to release 0.8.0, and so do the API's values
/// in the events that an application stored with 0.1.0.
/// </summary>
internal static class FormerAssemblyName
{
    public const string Own = "ActorEtcd.Member";

    private const string Former = "ActorEtcd.Actors";

    public static string Read(string typeName) => typeName.Replace(Former, Own, StringComparison.Ordinal);

    /// <summary>A handler of <see cref="AppDomain.AssemblyResolve"/>, for the application's own serializers.</summary>
    public static Assembly? Resolve(object? sender, ResolveEventArgs wanted)
        => new AssemblyName(wanted.Name).Name == Former ? typeof(FormerAssemblyName).Assembly : null;
}
