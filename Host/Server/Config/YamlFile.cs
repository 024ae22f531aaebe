using ActorEtcd.Host.Config;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ActorEtcd.Host.Server.Config;

/// <summary>
/// Reads a YAML file whose top level has fields. YamlDotNet's own tree refuses a field that comes twice, which etcd takes, so
/// this one is made of the parser's events.
/// </summary>
internal sealed class YamlFile
{
    private const string TextTag = "tag:yaml.org,2002:str";
    private const string Merge = "<<";

    /// <summary>It omits the name, which may be a password.</summary>
    private const string UnknownAnchor = "unknown anchor referenced; put a value that begins with * in quotes";

    private readonly Parser _parser;
    private readonly Dictionary<AnchorName, YamlValue> _anchors = [];

    private YamlFile(TextReader text) => _parser = new Parser(text);

    /// <exception cref="ConfigException">The file cannot be read, or is not a YAML mapping.</exception>
    public static YamlFields Read(string path)
    {
        var text = TextFile.Read(path);
        var file = new YamlFile(new StringReader(text));
        try
        {
            return file.ReadRoot() switch
            {
                YamlFields fields => fields,
                null or YamlScalar { IsNothing: true } => new YamlFields([]),
                _ => throw new ConfigException($"{path}: the file must be a YAML mapping"),
            };
        }
        catch (YamlException error)
        {
            throw new ConfigException($"{path}: error converting YAML: line {file.LineOf(error, text)}: {error.Message.ReplaceLineEndings(" ")}");
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException or FormatException or IndexOutOfRangeException)
        {
            // The parser throws this on some input, such as a URL after an unclosed bracket.
            throw new ConfigException($"{path}: error converting YAML: line {file._parser.Current?.End.Line ?? 1}: {error.Message.ReplaceLineEndings(" ")}");
        }
    }

    // YamlDotNet gives no position for a tab that indents the first field of a mapping.
    private long LineOf(YamlException error, string text)
    {
        if (error.End.Index > 0 || !error.Message.Contains("tab", StringComparison.Ordinal))
        {
            return error.End.Line;
        }

        var parsed = _parser.Current?.End.Line ?? 1;
        return text.ReplaceLineEndings("\n").Split('\n')
            .Select(static (line, index) => (Text: line, Number: index + 1L))
            .Where(line => line.Number >= parsed && line.Text.TrimStart(' ').StartsWith('\t') && line.Text.TrimStart() is [not '#', ..])
            .Select(static line => line.Number)
            .FirstOrDefault(parsed);
    }

    private YamlValue? ReadRoot()
    {
        _parser.Consume<StreamStart>();
        var root = _parser.TryConsume<DocumentStart>(out _) ? ReadValue() : null;

        // etcd ignores them, so two files that were concatenated would lose the settings of one without a word.
        while (_parser.TryConsume<DocumentEnd>(out _) && _parser.TryConsume<DocumentStart>(out var start))
        {
            if (ReadValue() is not YamlScalar { IsNothing: true })
            {
                throw new YamlException(start.Start, start.End, "a second document would be ignored; remove this ---");
            }
        }

        return root;
    }

    private YamlValue ReadValue()
    {
        if (_parser.TryConsume<AnchorAlias>(out var alias))
        {
            return _anchors.TryGetValue(alias.Value, out var known)
                ? known
                : throw new YamlException(alias.Start, alias.End, UnknownAnchor);
        }

        var node = _parser.Require<NodeEvent>();
        YamlValue value = node switch
        {
            Scalar => ReadText(),
            SequenceStart => ReadList(),
            _ => ReadFields(),
        };
        if (!node.Anchor.IsEmpty)
        {
            _anchors[node.Anchor] = value;
        }

        return value;
    }

    private YamlScalar ReadText()
    {
        var scalar = _parser.Consume<Scalar>();
        var isText = scalar.Tag.IsEmpty || scalar.Tag.IsNonSpecific ? scalar.Style != ScalarStyle.Plain : scalar.Tag.Value == TextTag;
        return new YamlScalar(scalar.Value, isText);
    }

    private YamlList ReadList()
    {
        _parser.Consume<SequenceStart>();
        var items = new List<YamlValue>();
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            items.Add(ReadValue());
        }

        return new YamlList(items);
    }

    private YamlFields ReadFields()
    {
        _parser.Consume<MappingStart>();
        var fields = new List<YamlField>();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var at = _parser.Current!;
            var key = ReadValue() as YamlScalar ?? throw new YamlException(at.Start, at.End, "a field must have a name");
            var value = ReadValue();
            if (key is { Text: Merge, IsQuoted: false })
            {
                fields.AddRange(Merged(value));
            }
            else
            {
                fields.Add(new YamlField(key.Text, value, at.Start.Line));
            }
        }

        return new YamlFields(fields);
    }

    private static IEnumerable<YamlField> Merged(YamlValue value) => value switch
    {
        YamlFields { Fields: var fields } => fields,
        YamlList { Items: var items } => items.SelectMany(Merged),
        _ => [],
    };
}
