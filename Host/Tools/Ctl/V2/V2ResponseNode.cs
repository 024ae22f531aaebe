using System.Text.Json;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>A node in a <c>/v2/keys</c> response.</summary>
internal sealed record V2ResponseNode(
    string Key, bool IsDirectory, string Value, V2ResponseNode[]? Nodes, long Created, long Modified, string Expiration, long Ttl)
{
    public static V2ResponseNode Of(JsonElement json) => new(
        V2JsonFields.Text(json, "key"),
        V2JsonFields.Find(json, "dir") is { ValueKind: JsonValueKind.True },
        V2JsonFields.Text(json, "value"),
        V2JsonFields.Find(json, "nodes") is { } ? [.. V2JsonFields.Items(json, "nodes").Select(Of)] : null,
        V2JsonFields.Number(json, "createdIndex"),
        V2JsonFields.Number(json, "modifiedIndex"),
        V2JsonFields.Text(json, "expiration"),
        V2JsonFields.Number(json, "ttl"));

    public void Write(JsonText json, string? name)
    {
        json.Begin(name).Field("key", Key, always: true).Field("dir", IsDirectory).Field("value", Value, always: true);
        if (Nodes == null)
        {
            json.Raw("nodes", "null");
        }
        else
        {
            json.Array("nodes", Nodes, static (json, node) => node.Write(json, null));
        }

        json.Field("createdIndex", Created, always: true)
            .Field("modifiedIndex", Modified, always: true)
            .Field("expiration", Expiration)
            .Field("ttl", Ttl)
            .End();
    }
}
