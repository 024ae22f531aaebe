using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using ActorEtcd.Host.Logging;

namespace ActorEtcd.Host.Server.Observability.Audit;

/// <summary>Formats audit records as JSON lines.</summary>
internal static class AuditJson
{
    /// <summary>Limits for requests that changed nothing, because anybody can send those.</summary>
    private const int KeysMax = 16;

    private const int TextMax = 512;
    private const int RetainedBytesMax = 64 * 1024;

    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? Reused;

    /// <summary>The line with its newline. It is valid until this thread formats the next.</summary>
    public static ReadOnlySpan<byte> LineOf(AuditRecord record, DateTimeOffset time)
    {
        var (buffer, json) = Reused is { Buffer.Capacity: <= RetainedBytesMax } reused ? reused : (Reused = Create()).Value;
        buffer.ResetWrittenCount();
        json.Reset();
        Write(json, record, time);
        json.Flush();
        buffer.Write("\n"u8);
        return buffer.WrittenSpan;
    }

    private static (ArrayBufferWriter<byte>, Utf8JsonWriter) Create()
    {
        var buffer = new ArrayBufferWriter<byte>(4096);
        return (buffer, new Utf8JsonWriter(buffer, Options));
    }

    private static void Write(Utf8JsonWriter json, AuditRecord record, DateTimeOffset time)
    {
        var textMax = record.Outcome is AuditOutcome.Refused or AuditOutcome.Failed ? TextMax : int.MaxValue;
        var isCut = record.IsTruncated;
        json.WriteStartObject();
        json.WriteString("time"u8, time.UtcDateTime);
        json.WriteString("user"u8, Cut(record.User, TextMax));
        json.WriteString("address"u8, record.Address?.ToString() ?? string.Empty);
        json.WriteString("operation"u8, Cut(record.Operation, textMax));
        if (record.Keys.Count > 0)
        {
            var count = textMax == TextMax ? Math.Min(record.Keys.Count, KeysMax) : record.Keys.Count;
            isCut |= count < record.Keys.Count;
            json.WriteStartArray("keys"u8);
            for (var index = 0; index < count; index++)
            {
                isCut |= WriteKey(json, record.Keys[index], textMax);
            }

            json.WriteEndArray();
        }

        foreach (var (name, value) in record.Details)
        {
            LogWriter.WriteField(json, name, value is string text ? Cut(text, textMax) : value);
        }

        if (record.Revision > 0)
        {
            json.WriteNumber("revision"u8, record.Revision);
        }

        json.WriteString("outcome"u8, NameOf(record.Outcome));
        if (record.Error is { } error)
        {
            json.WriteString("error"u8, Cut(error, TextMax));
        }

        if (isCut)
        {
            json.WriteBoolean("truncated"u8, true);
        }

        json.WriteEndObject();

        string Cut(string text, int max)
        {
            isCut |= text.Length > max;
            return text.Length > max ? text[..(char.IsHighSurrogate(text[max - 1]) ? max - 1 : max)] : text;
        }
    }

    /// <returns>Whether a key was truncated.</returns>
    private static bool WriteKey(Utf8JsonWriter json, AuditKey key, int bytesMax)
    {
        json.WriteStartObject();
        json.WriteString("action"u8, key.Action);
        WriteBytes(json, "key"u8, "key_base64"u8, key.Key.Span[..Math.Min(key.Key.Length, bytesMax)]);
        if (!key.RangeEnd.IsEmpty)
        {
            WriteBytes(json, "range_end"u8, "range_end_base64"u8, key.RangeEnd.Span[..Math.Min(key.RangeEnd.Length, bytesMax)]);
        }

        if (key.Lease != 0)
        {
            json.WriteString("lease"u8, AuditRecord.Hex((ulong)key.Lease));
        }

        json.WriteEndObject();
        return Math.Max(key.Key.Length, key.RangeEnd.Length) > bytesMax;
    }

    // JSON cannot hold other bytes than UTF-8, and a replacement character would make different keys look alike.
    private static void WriteBytes(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<byte> binaryName, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(name, bytes);
        }
        else
        {
            json.WriteBase64String(binaryName, bytes);
        }
    }

    private static ReadOnlySpan<byte> NameOf(AuditOutcome outcome) => outcome switch
    {
        AuditOutcome.Ok => "ok"u8,
        AuditOutcome.Refused => "refused"u8,
        AuditOutcome.Failed => "failed"u8,
        _ => "unknown"u8,
    };
}
