using System.Net;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>The remote address of the connection in the current execution context, for logging.</summary>
internal static class ConnectionAddress
{
    private static readonly AsyncLocal<EndPoint?> Address = new();

    /// <summary>Null if it is unknown.</summary>
    public static EndPoint? Current
    {
        get => Address.Value;
        set => Address.Value = value;
    }
}
