using System.Text;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Server.Net.Http;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>Validates YAML and converts JSON to readable YAML. Aliases are never resolved.</summary>
internal static partial class YamlText
{
    /// <summary>The parser's time for a token grows with the depth, and so does the indentation of each line.</summary>
    private const int DepthMax = 100;

    private const int OutputCharsMax = 4 * 1024 * 1024;

    public static async ValueTask ServeAsync(HttpCall http)
    {
        var request = await JsonReply.ReadAsync(http);
        var text = Encoding.UTF8.GetString(JsonReply.BytesOf(request, "value").Span);
        var converts = request.TryGetProperty("convert", out var convert) && convert.ValueKind == System.Text.Json.JsonValueKind.True;
        var (yaml, fault) = Read(text, converts);
        await JsonReply.RespondAsync(http, json =>
        {
            if (fault is not null)
            {
                json.WriteString("fault", fault);
            }
            else if (converts)
            {
                json.WriteString("yaml", yaml);
            }
        });
    }

    /// <summary>Returns the syntax error, if any; otherwise the text in block style if <paramref name="converts"/> is set.</summary>
    internal static (string? Yaml, string? Fault) Read(string text, bool converts)
    {
        try
        {
            var parser = new Parser(new StringReader(text));
            using var output = new BoundedWriter { NewLine = "\n" };
            var emitter = converts ? new Emitter(output, new EmitterSettings(bestIndent: 2, bestWidth: int.MaxValue, isCanonical: false, maxSimpleKeyLength: 1024)) : null;
            var depth = 0;
            while (parser.MoveNext())
            {
                if ((depth += parser.Current!.NestingIncrease) > DepthMax)
                {
                    return (null, $"the text is nested more than {DepthMax} levels deep");
                }

                emitter?.Emit(InBlocks(parser.Current!));
            }

            return (converts ? output.ToString() : null, null);
        }
        catch (YamlException fault)
        {
            return (null, $"line {fault.Start.Line}, column {fault.Start.Column}: {fault.Message}");
        }
        catch (InternalBufferOverflowException)
        {
            return (null, "the value is too large to show as YAML");
        }
    }

    // Quotes are dropped only where the plain scalar is the same string, so numbers and booleans keep their types.
    private static ParsingEvent InBlocks(ParsingEvent part) => part switch
    {
        DocumentStart => new DocumentStart(),
        DocumentEnd => new DocumentEnd(isImplicit: true),
        MappingStart map => new MappingStart(map.Anchor, map.Tag, isImplicit: true, MappingStyle.Block),
        SequenceStart list => new SequenceStart(list.Anchor, list.Tag, isImplicit: true, SequenceStyle.Block),
        Scalar { Style: ScalarStyle.DoubleQuoted } quoted when PlainWord().IsMatch(quoted.Value) => new Scalar(quoted.Value),
        Scalar { Style: ScalarStyle.DoubleQuoted } quoted when quoted.Value.Contains('\n', StringComparison.Ordinal) && !quoted.Value.Any(static c => char.IsControl(c) && c != (char)10)
            => new Scalar(AnchorName.Empty, TagName.Empty, quoted.Value, ScalarStyle.Literal, isPlainImplicit: true, isQuotedImplicit: true),
        _ => part,
    };

    [GeneratedRegex(@"^(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z_/][a-z0-9_./-]*$", RegexOptions.IgnoreCase)]
    private static partial Regex PlainWord();

    // One scalar can hold a million indented lines, so the limit applies while it is written.
    private sealed class BoundedWriter : TextWriter
    {
        private readonly StringBuilder _text = new();

        public override Encoding Encoding => Encoding.Unicode;

        public override void Write(char value) => _ = _text.Length < OutputCharsMax ? _text.Append(value) : throw new InternalBufferOverflowException();

        public override string ToString() => _text.ToString();
    }
}
