using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>The JSON field names of a message type, cached per type.</summary>
internal sealed class ProtoJsonFields
{
    private static readonly ConcurrentDictionary<MessageDescriptor, ProtoJsonFields> Known = new();

    private ProtoJsonFields(MessageDescriptor message)
    {
        InOrder = [.. message.Fields.InDeclarationOrder().Select(static field => (field, JsonEncodedText.Encode(field.Name)))];
        ByName = message.Fields.InDeclarationOrder()
            .SelectMany(static field => new[] { (field.Name, field), (Name: field.JsonName, field) })
            .DistinctBy(static named => named.Name)
            .ToFrozenDictionary(static named => named.Name, static named => named.field);
    }

    /// <summary>The fields in declaration order, which is the order in etcd's JSON.</summary>
    public IReadOnlyList<(FieldDescriptor Field, JsonEncodedText Name)> InOrder { get; }

    /// <summary>The fields by both spellings, such as <c>range_end</c> and <c>rangeEnd</c>.</summary>
    public FrozenDictionary<string, FieldDescriptor> ByName { get; }

    public static ProtoJsonFields Of(MessageDescriptor message)
        => Known.GetOrAdd(message, static message => new ProtoJsonFields(message));
}
