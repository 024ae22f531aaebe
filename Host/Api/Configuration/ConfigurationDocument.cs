using System.Globalization;
using System.Text.Json;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Json;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>The settings in the last valid JSON document of a key, named as in <c>appsettings.json</c>.</summary>
internal sealed class ConfigurationDocument(string key) : IConfigurationContent
{
    private Dictionary<string, string?>? _settings;

    public EtcdRange Range => EtcdRange.Key(key);

    public string? Problem { get; private set; }

    public void Apply(EtcdUpdate update)
    {
        try
        {
            _settings = update.Events is [.., { IsDelete: false } put] ? Parse(put.Entry) : null;
            Problem = null;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            // The parser's message may quote the document, which can hold secrets.
            var cause = invalid switch
            {
                JsonException { LineNumber: { } line } => $"line {line + 1} is malformed",
                JsonException => invalid.Message,
                _ => "it is not UTF-8",
            };
            Problem = $"the JSON document of revision {update.Events[^1].Revision} is invalid: {cause}";
        }
    }

    public Dictionary<string, string?> ToSettings(List<(Bytes Key, string Reason)> ignored)
    {
        if (_settings is null && Problem is null)
        {
            ignored.Add((key, "it does not exist"));
        }

        return new(_settings ?? [], StringComparer.OrdinalIgnoreCase);
    }

    private static Dictionary<string, string?> Parse(EtcdEntry entry)
    {
        var root = JsonElement.Parse(JsonDefaults.JsonOf(entry), JsonDefaults.AnySyntax);
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        AddChildren(string.Empty, root);
        return root.ValueKind == JsonValueKind.Object ? settings : throw new JsonException("it is not an object");

        void AddChildren(string prefix, JsonElement parent)
        {
            foreach (var (name, child) in ChildrenOf(parent))
            {
                if (ChildrenOf(child).Any())
                {
                    AddChildren($"{prefix}{name}:", child);
                }
                else if (!settings.TryAdd(prefix + name, TextOf(child)))
                {
                    throw new JsonException($"it has the setting \"{JsonEncodedText.Encode(prefix + name)}\" twice");
                }
            }
        }
    }

    private static IEnumerable<(string Name, JsonElement Value)> ChildrenOf(JsonElement parent)
        => parent.ValueKind switch
        {
            JsonValueKind.Object => parent.EnumerateObject().Select(static child => (child.Name, child.Value)),
            JsonValueKind.Array => parent.EnumerateArray()
                .Select(static (child, index) => (index.ToString(CultureInfo.InvariantCulture), child)),
            _ => [],
        };

    private static string? TextOf(JsonElement leaf) => leaf.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.Object => null,
        JsonValueKind.Array => string.Empty,
        _ => leaf.ToString(),
    };
}
