using System.Text;

namespace ActorEtcd.Host.Member.Compatibility;

/// <summary>Hyperion writes assembly names, and release 0.1.0 accepts watch events only under its own.</summary>
internal static class FormerAssemblyName
{
    /// <summary>Has the length of <see cref="Former"/>, so one can overwrite the other.</summary>
    public const string Own = "ActorEtcd.Member";

    private const string Former = "ActorEtcd.Actors";

    private static readonly byte[] OwnBytes = Encoding.ASCII.GetBytes(Own);

    public static string Read(string typeName) => typeName.Replace(Former, Own, StringComparison.Ordinal);

    // Hyperion names each type once, and both names precede the first key or value, so user data is never changed.
    public static byte[] Write(byte[] bytes, int types)
    {
        for (var i = 0; i < types; i++)
        {
            Encoding.ASCII.GetBytes(Former, bytes.AsSpan(bytes.AsSpan().IndexOf(OwnBytes)));
        }

        return bytes;
    }
}
