using System.Text.Json;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.V2;

/// <summary>A parsed <c>/v2/keys</c> response or watch event.</summary>
internal sealed record V2KeysResponse(string Action, V2ResponseNode Node, V2ResponseNode? Previous, string Index)
{
    public static V2KeysResponse Of(V2Response response)
    {
        using var document = JsonDocument.Parse(response.Body);
        var json = document.RootElement;
        return new V2KeysResponse(
            V2JsonFields.Text(json, "action"),
            V2ResponseNode.Of(json.GetProperty("node")),
            V2JsonFields.Find(json, "prevNode") is { } previous ? V2ResponseNode.Of(previous) : null,
            response.Index);
    }

    public void Print(V2Context context)
    {
        switch (context.Format)
        {
            case "simple":
                context.Out.WriteLine(Action == "delete" ? $"PrevNode.Value: {Previous?.Value}" : Node.Value);
                break;
            case "extended":
                context.Out.Write(Extended());
                break;
            case "json":
                context.Out.WriteLine(Json());
                break;
            default:
                context.Console.Error.WriteLine($"Unsupported output format: {context.Format}");
                break;
        }
    }

    private string Extended()
    {
        string previous = Previous == null ? "" : $"PrevNode.Value: {Previous.Value}\n";
        string value = Action == "delete" ? "" : $"\n{Node.Value}\n";
        return $"Key: {Node.Key}\nCreated-Index: {Node.Created}\nModified-Index: {Node.Modified}\n{previous}TTL: {Node.Ttl}\nIndex: {Index}\n{value}";
    }

    private string Json()
    {
        var json = new JsonText().Begin().Field("action", Action, always: true);
        Node.Write(json, "node");
        if (Previous == null)
        {
            json.Raw("prevNode", "null");
        }
        else
        {
            Previous.Write(json, "prevNode");
        }

        return json.End().ToString();
    }
}
