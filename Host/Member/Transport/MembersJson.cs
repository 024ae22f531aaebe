using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The member list served at <c>/members</c> on peer URLs, in etcd's format with numeric ids.</summary>
internal static class MembersJson
{
    /// <summary>The response header with the cluster id.</summary>
    public const string ClusterIdHeader = "X-Etcd-Cluster-ID";

    public static byte[] Write(MemberTable members) => JsonSerializer.SerializeToUtf8Bytes(
        members.Members.Values.Select(static member => new Entry(
            member.Id.Value,
            member.PeerUrls,
            member.IsLearner,
            member.Name.Length == 0 ? null : member.Name,
            member.ClientUrls.IsEmpty ? null : member.ClientUrls)).ToArray(),
        MembersJsonContext.Default.EntryArray);

    /// <exception cref="JsonException">The JSON is not a member list.</exception>
    public static ImmutableArray<ActorEtcd.Members.Member> Read(ReadOnlySpan<byte> json)
    {
        var entries = JsonSerializer.Deserialize(json, MembersJsonContext.Default.EntryArray) ?? throw new JsonException("invalid member list");
        if (Array.Exists(entries, static entry => entry is null || (entry.PeerUrls ?? []).Concat(entry.ClientUrls ?? []).Any(static url => url is null)))
        {
            throw new JsonException("the member list contains a null");
        }

        ImmutableArray<ActorEtcd.Members.Member> members =
        [
            .. entries.Select(static entry => new ActorEtcd.Members.Member(
                new MemberId(entry.Id),
                entry.Name ?? string.Empty,
                [.. entry.PeerUrls ?? []],
                [.. entry.ClientUrls ?? []])
            {
                IsLearner = entry.IsLearner,
            }),
        ];
        return MemberTable.HasDuplicates(members) ? throw new JsonException("two members have the same id") : members;
    }

    /// <returns>Null if the header is missing or invalid.</returns>
    public static ulong? ReadClusterId(string? header)
        => ulong.TryParse(header, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id) ? id : null;

    internal sealed record Entry(
        [property: JsonPropertyName("id")] ulong Id,
        [property: JsonPropertyName("peerURLs")] IReadOnlyList<string>? PeerUrls,
        [property: JsonPropertyName("isLearner")] bool IsLearner,
        [property: JsonPropertyName("name")] string? Name,
        [property: JsonPropertyName("clientURLs")] IReadOnlyList<string>? ClientUrls);
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(MembersJson.Entry[]))]
internal sealed partial class MembersJsonContext : JsonSerializerContext;
