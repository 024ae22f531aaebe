using System.Reflection;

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
