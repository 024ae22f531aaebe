using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Problems;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Host.Logging;

/// <summary>Writes log lines atomically, in etcd's JSON or console format. Thread-safe.</summary>
internal sealed class LogWriter : IDisposable
{
    private static readonly JsonWriterOptions JsonOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();
    private readonly IReadOnlyList<LogOutput> _outputs;
    private readonly LogSeverity _threshold;
    private readonly bool _json;
    private readonly TimeProvider _time;
    private readonly ApplicationLog? _application;

    /// <param name="output">Where the lines go; closed with the writer.</param>
    /// <param name="threshold">Lines below it are left out.</param>
    /// <param name="json">JSON rather than console format.</param>
    /// <param name="time">The clock of the lines.</param>
    public LogWriter(Stream output, LogSeverity threshold, bool json, TimeProvider time)
        : this([new StreamLogOutput(output)], threshold, json, time)
    {
    }

    public LogWriter(IReadOnlyList<LogOutput> outputs, LogSeverity threshold, bool json, TimeProvider time)
    {
        _outputs = outputs;
        _threshold = threshold;
        _json = json;
        _time = time;
        Recent = new(time);
    }

    /// <summary>Passes the lines to an application's logger, with their fields as structured values.</summary>
    internal LogWriter(ApplicationLog application, LogSeverity threshold)
        : this([], threshold, json: false, TimeProvider.System) => _application = application;

    internal RecentWarnings Recent { get; }

    internal long LostLines { get; private set; }

    public bool IsEnabled(LogSeverity severity) => severity >= _threshold;

    /// <param name="caller">The component that logs.</param>
    /// <param name="fields">Values that belong to the line, in this order.</param>
    public void Write(LogSeverity severity, string caller, string message, params ReadOnlySpan<(string Name, object? Value)> fields)
    {
        if (IsEnabled(severity))
        {
            WriteAtAnyLevel(severity, caller, message, fields);
        }
    }

    /// <summary>Ignores the threshold, for lines that a flag of their own has asked for.</summary>
    internal void WriteAtAnyLevel(LogSeverity severity, string caller, string message, params ReadOnlySpan<(string Name, object? Value)> fields)
    {
        if (severity >= LogSeverity.Warn)
        {
            Recent.Add(severity, message, fields);
        }

        if (_application is not null)
        {
            _application.Write(severity, caller, message, fields);
            return;
        }

        var line = _json ? JsonLine(severity, caller, message, fields) : TextLine(severity, caller, message, fields);
        lock (_gate)
        {
            foreach (var output in _outputs)
            {
                Write(output, severity, line);
            }
        }
    }

    public void Dispose()
    {
        foreach (var output in _outputs)
        {
            output.Dispose();
        }
    }

    private void Write(LogOutput output, LogSeverity severity, byte[] line)
    {
        try
        {
            output.Write(severity, line);
        }
        catch (IOException)
        {
            // A line that cannot be written is dropped, so that a full disk does not fail the caller.
            LostLines++;
        }
    }

    private static string NameOf(LogSeverity severity) => severity switch
    {
        LogSeverity.Debug => "debug",
        LogSeverity.Info => "info",
        LogSeverity.Warn => "warn",
        LogSeverity.Error => "error",
        _ => "fatal",
    };

    private byte[] JsonLine(
        LogSeverity severity, string caller, string message, ReadOnlySpan<(string Name, object? Value)> fields)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, JsonOptions))
        {
            writer.WriteStartObject();
            writer.WriteString("level", NameOf(severity));
            writer.WriteString("ts", Timestamp(_time.GetLocalNow()));
            writer.WriteString("caller", caller);
            writer.WriteString("msg", message);
            foreach (var (name, value) in fields)
            {
                WriteField(writer, name, value);
            }

            writer.WriteEndObject();
        }

        buffer.WriteByte((byte)'\n');
        return buffer.ToArray();
    }

    internal static void WriteField(Utf8JsonWriter writer, string name, object? value)
    {
        switch (value)
        {
            case long or int or uint: writer.WriteNumber(name, Convert.ToInt64(value, CultureInfo.InvariantCulture)); break;
            case bool flag: writer.WriteBoolean(name, flag); break;
            case JsonLiteral json:
                writer.WritePropertyName(name);
                writer.WriteRawValue(json.Text, skipInputValidation: true);
                break;
            case IEnumerable<string> texts:
                writer.WriteStartArray(name);
                foreach (var text in texts)
                {
                    writer.WriteStringValue(text);
                }

                writer.WriteEndArray();
                break;
            default: writer.WriteString(name, Convert.ToString(value, CultureInfo.InvariantCulture)); break;
        }
    }

    private byte[] TextLine(
        LogSeverity severity, string caller, string message, ReadOnlySpan<(string Name, object? Value)> fields)
    {
        var text = new StringBuilder();
        text.Append(Timestamp(_time.GetLocalNow())).Append('\t').Append(NameOf(severity)).Append('\t');
        text.Append(caller).Append('\t').Append(PrintableText.Line(message));
        if (!fields.IsEmpty)
        {
            text.Append("\t{");
            for (var i = 0; i < fields.Length; i++)
            {
                text.Append(i == 0 ? string.Empty : ", ").Append('"').Append(fields[i].Name).Append("\": ").Append(Shown(fields[i].Value));
            }

            text.Append('}');
        }

        return Encoding.UTF8.GetBytes(text.Append('\n').ToString());
    }

    // JSON with blanks, as zap's console form has it.
    internal static string Shown(object? value) => value switch
    {
        long or int or uint => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        bool flag => flag ? "true" : "false",
        JsonLiteral json => json.Text,
        IEnumerable<string> texts => $"[{string.Join(", ", texts.Select(Quoted))}]",
        _ => Quoted(Convert.ToString(value, CultureInfo.InvariantCulture) ?? string.Empty),
    };

    // From bytes, because the encoder throws for a string that was cut within a surrogate pair.
    private static string Quoted(string text)
        => $"\"{JsonEncodedText.Encode(Encoding.UTF8.GetBytes(text), JsonOptions.Encoder)}\"";

    /// <summary>Formats a time as zap does, with its offset from UTC.</summary>
    internal static string Timestamp(DateTimeOffset now)
    {
        var zone = now.Offset == TimeSpan.Zero
            ? "Z"
            : now.ToString("zzz", CultureInfo.InvariantCulture).Replace(":", string.Empty, StringComparison.Ordinal);
        return now.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff", CultureInfo.InvariantCulture) + zone;
    }
}
