using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Tools.Output;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>
/// The JSON Lines of <c>export</c> and <c>import</c>: a line for each key, in key order, and a last line without which
/// the file counts as cut off. A key or a value is a string if it is UTF-8, and otherwise Base64 under another name.
/// </summary>
internal static partial class ExportFile
{
    public static void Write(CtlWriter output, KeyValue entry) => output.WriteObject(json =>
    {
        json.WriteBytes("key", entry.Key.Span);
        json.WriteBytes("value", entry.Value.Span);
        if (entry.Lease != 0)
        {
            json.WriteString("lease", $"{entry.Lease:x16}");
        }
    });

    public static void WriteEnd(CtlWriter output, long revision, long keys) => output.WriteObject(json =>
    {
        json.WriteBoolean("end", true);
        json.WriteNumber("revision", revision);
        json.WriteNumber("keys", keys);
    });

    /// <exception cref="CtlException">The file is malformed or incomplete, which may show only at its end.</exception>
    public static async IAsyncEnumerable<Entry> ReadAsync(Stream file, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var lines = JsonSerializer
            .DeserializeAsyncEnumerable(file, LineJson.Default.Line, topLevelValues: true, stop)
            .GetAsyncEnumerator(stop);
        var (number, previous) = (0L, ByteString.Empty);
        while (await NextAsync() is { } line)
        {
            if (line.End)
            {
                var keys = number - 1;
                Require(line is { Key: null, KeyBase64: null }, "the last line must not have a key");
                Require(
                    (line.Keys ?? keys) == keys,
                    $"it counts {line.Keys} keys, but the file has {keys}; if you edited the file, remove \"keys\"");
                Require(await NextAsync() is null, "it follows the last line; import one export at a time");
                yield break;
            }

            var key = BytesOf("key", line.Key, line.KeyBase64);
            Require(
                key.Span.SequenceCompareTo(previous.Span) > 0,
                "its key is empty, repeated or out of order; sort the keys by their bytes");
            previous = key;
            yield return new(key, BytesOf("value", line.Value, line.ValueBase64), HasLease: line.Lease is not null);
        }

        throw Invalid("the file is cut off, because its last line is not {\"end\":true}; export it again");

        async ValueTask<Line?> NextAsync()
        {
            number++;
            try
            {
                return await lines.MoveNextAsync() ? lines.Current ?? throw Invalid("it is not an object") : null;
            }
            catch (JsonException malformed)
            {
                throw Invalid($"it is cut off or no line of an export ({malformed.Message})");
            }
        }

        ByteString BytesOf(string name, string? text, byte[]? bytes) => (text, bytes) switch
        {
            (not null, null) => ByteString.CopyFromUtf8(text),
            (null, not null) => UnsafeByteOperations.UnsafeWrap(bytes),
            _ => throw Invalid($"it needs either \"{name}\" or \"{name}_base64\""),
        };

        void Require(bool holds, string problem)
        {
            if (!holds)
            {
                throw Invalid(problem);
            }
        }

        CtlException Invalid(string problem)
            => new(CtlExit.InvalidInput, $"nothing was written: line {number}: {problem}");
    }

    internal sealed record Entry(ByteString Key, ByteString Value, bool HasLease);

    private sealed record Line(
        string? Key,
        [property: JsonPropertyName("key_base64")] byte[]? KeyBase64,
        string? Value,
        [property: JsonPropertyName("value_base64")] byte[]? ValueBase64,
        string? Lease,
        bool End,
        long? Revision,
        long? Keys);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false)]
    [JsonSerializable(typeof(Line))]
    private sealed partial class LineJson : JsonSerializerContext;
}
