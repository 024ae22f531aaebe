using System.Collections;
using System.Globalization;
using System.Reflection;
using ActorEtcd.Messages;
using ActorEtcd.Raft;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;

namespace ActorEtcd.Specs.Host.Schema;

/// <summary>
/// Compares each field of a generated message with the product's property of the same name. Unlike a round trip, this
/// finds a codec that swaps two fields in both directions.
/// </summary>
internal static class FieldsByName
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Properties that are not written, because they follow from the context.</summary>
    private static readonly string[] Implied =
        ["LogEntry.Index", "V2Node.Children", "V2Event.StoreIndex", "V2NodeView.Nodes"];

    public static void AssertEqual(IMessage message, object value)
    {
        var view = SchemaViews.Of(message, value);
        var fields = message.Descriptor.Fields.InFieldNumberOrder();
        foreach (var field in fields)
        {
            var isAbsent = field.HasPresence && !field.Accessor.HasValue(message);
            if (!isAbsent || field.RealContainingOneof is null)
            {
                AssertEqual(field, isAbsent ? null : field.Accessor.GetValue(message), Find(field, view, value));
            }
        }

        if (view is null)
        {
            var stored = value.GetType().GetProperties(Instance)
                .Where(property => property.CanWrite && property.DeclaringType != typeof(PeerMessage))
                .Where(property => !Implied.Contains($"{value.GetType().Name}.{property.Name}"));
            var lacking = stored.FirstOrDefault(property => fields.All(f => Plain(f.Name) != Plain(property.Name)));
            Assert.True(lacking is null, $"the schema of {message.Descriptor.Name} lacks {lacking?.Name}");
        }
    }

    private static object? Find(FieldDescriptor field, object? view, object value)
    {
        var name = Plain(field.RealContainingOneof?.Name ?? field.Name);
        foreach (var owner in new[] { view, value })
        {
            if (owner?.GetType().GetProperties(Instance).FirstOrDefault(p => Plain(p.Name) == name) is { } property)
            {
                return property.GetValue(owner);
            }
        }

        throw new InvalidOperationException($"{value.GetType()} has nothing for {field.FullName}; see SchemaViews");
    }

    private static void AssertEqual(FieldDescriptor field, object? expected, object? actual)
    {
        if (field.RealContainingOneof is not null && actual is RaftCommand)
        {
            Assert.EndsWith(KindOf(field.Name), KindOf(actual.GetType().FullName!), StringComparison.Ordinal);
        }

        switch (expected, actual)
        {
            case (IMessage message, not null):
                AssertEqual(message, actual);
                break;
            case (IList list, _):
                object[] items = [.. (actual as IEnumerable)?.Cast<object>() ?? []];
                Assert.Equal((field.FullName, list.Count), (field.FullName, items.Length));
                for (var i = 0; i < items.Length; i++)
                {
                    AssertEqual(field, list[i], items[i]);
                }

                break;
            case (Enum, not null):
                Assert.Equal((field.FullName, Plain($"{expected}")), (field.FullName, Plain($"{actual}")));
                break;
            case ("" or 0 or 0L or 0U or 0UL or false, null) when !field.HasPresence:
                break;
            default:
                Assert.Equal((field.FullName, TextOf(expected)), (field.FullName, TextOf(actual)));
                break;
        }
    }

    private static string? TextOf(object? value) => value switch
    {
        null => null,
        MemberId id => TextOf(id.Value),
        LeaseId id => TextOf(id.Value),
        Bytes bytes => Convert.ToHexString(bytes.Span),
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        IEnumerable<byte> bytes => Convert.ToHexString(bytes.ToArray()),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private static string KindOf(string name) => Plain(name).Replace("REQUEST", "", StringComparison.Ordinal);

    private static string Plain(string name) =>
        name.Replace('+', '_').Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();
}
