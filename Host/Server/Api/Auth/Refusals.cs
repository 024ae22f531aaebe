using System.Collections.Frozen;
using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>The errors that refuse a caller for who it is.</summary>
internal static class Refusals
{
    private static readonly EtcdError[] Errors =
        [EtcdError.UserEmpty, EtcdError.PermissionDenied, EtcdError.InvalidAuthToken, EtcdError.AuthFailed, EtcdError.NoPasswordUser, EtcdError.AuthOldRevision];

    private static readonly FrozenSet<string> Messages = Errors.Select(static error => EtcdErrors.Of(error).Message).ToFrozenSet();

    public static bool Includes(EtcdError error) => Errors.Contains(error);

    /// <summary>By text, because the Lock and Election services drop the status code.</summary>
    public static bool Includes(string message) => Messages.Contains(message);
}
