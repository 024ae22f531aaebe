using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>The JSON context for stored and requested v2 users and roles. Property names are case-insensitive, as in Go.</summary>
[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(V2User))]
[JsonSerializable(typeof(V2Role))]
internal sealed partial class V2AuthJson : JsonSerializerContext;
