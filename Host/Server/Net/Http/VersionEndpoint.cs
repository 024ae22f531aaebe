using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary><c>/version</c>.</summary>
internal static class VersionEndpoint
{
    private const string Undecided = "not_decided";

    public static ValueTask ServeAsync(HttpCall call, IServerInfo info)
        => call.RespondAsync(StatusCodes.Status200OK, "application/json", BodyOf(info));

    public static string BodyOf(IServerInfo info) => BodyOf(info.ServerVersion, info.ClusterVersion, info.StorageVersion);

    /// <param name="serverVersion">The version of this member.</param>
    /// <param name="clusterVersion">Null until the cluster version is decided.</param>
    /// <param name="storageVersion">Null for etcd versions that do not report it.</param>
    public static string BodyOf(string serverVersion, string? clusterVersion, string? storageVersion)
    {
        string storage = storageVersion is null ? string.Empty : $",\"storage\":{Quote(storageVersion)}";
        return $"{{\"etcdserver\":{Quote(serverVersion)},\"etcdcluster\":{Quote(clusterVersion ?? Undecided)}{storage}}}";
    }

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
