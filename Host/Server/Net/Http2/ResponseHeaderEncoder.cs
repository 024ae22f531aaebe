using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using ActorEtcd.Host.Client.Http2;
using Microsoft.Extensions.Primitives;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>
/// Encodes response headers. Common fields are added to the client's dynamic table on first use, and take one byte afterwards.
/// Invariant: nothing is ever evicted, because entries stop being added before the table is full.
/// </summary>
internal sealed class ResponseHeaderEncoder
{
    private const int StatusName = 8;
    private const int StatusMin = 8;
    private const int StatusMax = 14;
    private const int DefaultTableBytes = 4096;
    private const int ValueLengthMax = 32;

    private static readonly FrozenDictionary<string, (int Index, byte[] Name)> KnownNames = HpackStaticTable.Fields
        .Select(static (header, at) => (Text: header.NameText, Index: at + 1, header.Name))
        .Append((Text: "grpc-status", Index: 0, Name: "grpc-status"u8.ToArray()))
        .Append((Text: "grpc-message", Index: 0, Name: "grpc-message"u8.ToArray()))
        .Where(static known => !HeaderField.IsConnectionSpecific(known.Text))
        .DistinctBy(static known => known.Text)
        .ToFrozenDictionary(static known => known.Text, static known => (known.Index, known.Name), StringComparer.OrdinalIgnoreCase);

    private readonly List<(string Name, string Value)> _inserted = [];
    private int _tableBytesLeft = DefaultTableBytes;
    private bool _isTableOff;
    private bool _mustEmptyTable;

    /// <summary>A client that keeps a smaller table than the default gets no indexed fields at all.</summary>
    public void LimitTable(uint bytes)
    {
        if (bytes < DefaultTableBytes && !_isTableOff)
        {
            _isTableOff = true;
            _inserted.Clear();
            _tableBytesLeft = 0;
            _mustEmptyTable = true;
        }
    }

    /// <summary>Has to come first in each block.</summary>
    public void AppendTableSize(OutputBuffer output)
    {
        if (_mustEmptyTable)
        {
            _mustEmptyTable = false;
            output.Append(1)[0] = 0x20;
        }
    }

    public static void AppendStatus(OutputBuffer output, int status)
    {
        for (int index = StatusMin; index <= StatusMax; index++)
        {
            if (HpackStaticTable.Fields[index - 1].Number == status)
            {
                output.Append(1)[0] = (byte)(0x80 | index);
                return;
            }
        }

        HpackWriter.AppendInteger(output, flags: 0, prefixBits: 4, StatusName);
        HpackWriter.AppendString(output, Encoding.ASCII.GetBytes(status.ToString(CultureInfo.InvariantCulture)));
    }

    public void Append(OutputBuffer output, HeaderList headers)
    {
        foreach ((string name, StringValues values) in headers.Fields)
        {
            for (int at = 0; at < values.Count; at++)
            {
                Append(output, name, values[at] ?? string.Empty);
            }
        }
    }

    private void Append(OutputBuffer output, string name, string value)
    {
        for (int at = 0; at < _inserted.Count; at++)
        {
            if (value == _inserted[at].Value && name.Equals(_inserted[at].Name, StringComparison.OrdinalIgnoreCase))
            {
                HpackWriter.AppendInteger(output, flags: 0x80, prefixBits: 7, HpackStaticTable.Count + _inserted.Count - at);
                return;
            }
        }

        bool isKnown = KnownNames.TryGetValue(name, out (int Index, byte[] Name) known);
        string? lowerCase = isKnown ? null : name.ToLowerInvariant();
        if (lowerCase is not null && HeaderField.IsConnectionSpecific(lowerCase))
        {
            // Handlers are shared with HTTP/1.1. A client would reject the whole response.
            return;
        }

        bool isInserted = IsFrequent(name) && value.Length <= ValueLengthMax && name.Length + value.Length + 32 <= _tableBytesLeft;
        HpackWriter.AppendInteger(output, isInserted ? (byte)0x40 : (byte)0, isInserted ? 6 : 4, isKnown ? known.Index : 0);
        if (!isKnown || known.Index == 0)
        {
            HpackWriter.AppendString(output, lowerCase is null ? known.Name : Encoding.ASCII.GetBytes(lowerCase));
        }

        HpackWriter.AppendString(output, ValidValue(value));
        if (isInserted)
        {
            _inserted.Add((name, value));
            _tableBytesLeft -= name.Length + value.Length + 32;
        }
    }

    // RFC 9113, section 8.2.1.
    private static ReadOnlySpan<byte> ValidValue(string value)
    {
        Span<byte> bytes = Encoding.UTF8.GetBytes(value);
        foreach (byte forbidden in "\0\r\n"u8)
        {
            bytes.Replace(forbidden, (byte)' ');
        }

        return bytes.Trim(" \t"u8);
    }

    private static bool IsFrequent(string name)
        => name.Equals("content-type", StringComparison.OrdinalIgnoreCase) || name.Equals("grpc-status", StringComparison.OrdinalIgnoreCase);
}
