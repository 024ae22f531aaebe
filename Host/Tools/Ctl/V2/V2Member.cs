using System.Text.Json;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>A member in a <c>/v2/members</c> response.</summary>
internal sealed record V2Member(string Id, string Name, string[] PeerUrls, string[] ClientUrls)
{
    public static V2Member Of(JsonElement json) => new(
        V2JsonFields.Text(json, "id"), V2JsonFields.Text(json, "name"), V2JsonFields.Texts(json, "peerURLs"), V2JsonFields.Texts(json, "clientURLs"));

    public static V2Member[] ListOf(JsonElement json) => [.. V2JsonFields.Items(json, "members").Select(Of)];
}
