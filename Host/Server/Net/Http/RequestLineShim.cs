using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Hides from Kestrel two things that it refuses without an option, and restores them once it has parsed the request.
/// A POST or PUT over HTTP/1.0 may have no length, as nginx forwards one without a body. Kestrel frames any other
/// method as etcd does, so it sees these with a small first letter. A query may have bytes outside ASCII, as curl
/// sends it. Kestrel sees letters instead, and the handler sees escapes.
/// </summary>
internal sealed class RequestLineShim
{
    private bool _isBeforeRequestLine = true;
    private string? _hidden;
    private string? _query;

    /// <param name="input">What Kestrel is about to read, outside of a body.</param>
    public void Hide(in ReadOnlySequence<byte> input)
    {
        if (!_isBeforeRequestLine)
        {
            return;
        }

        var reader = new SequenceReader<byte>(input);
        reader.AdvancePastAny((byte)'\r', (byte)'\n');
        if (!reader.TryReadTo(out ReadOnlySequence<byte> whole, (byte)'\n'))
        {
            return;
        }

        _isBeforeRequestLine = false;
        ReadOnlySpan<byte> line = whole.IsSingleSegment ? whole.FirstSpan : whole.ToArray();
        _hidden = !line.TrimEnd((byte)'\r').EndsWith(" HTTP/1.0"u8) ? null
            : line.StartsWith("POST "u8) ? "POST"
            : line.StartsWith("PUT "u8) ? "PUT"
            : null;
        if (_hidden is not null)
        {
            MemoryMarshal.AsMemory(whole.Slice(0, 1).First).Span[0] = (byte)'p';
        }

        (int start, int end) = (line.IndexOf((byte)'?'), line.LastIndexOf((byte)' '));
        if (start >= 0 && start < end && !Ascii.IsValid(line[start..end]))
        {
            _query = HideOutsideAscii(whole.Slice(start, end - start));
        }
    }

    public void BeginRequest(IHttpRequestFeature request)
    {
        request.Method = _hidden ?? request.Method;
        request.QueryString = _query ?? request.QueryString;
        (_hidden, _query, _isBeforeRequestLine) = (null, null, false);
    }

    public void EndRequest() => _isBeforeRequestLine = true;

    /// <returns>The query with those bytes escaped.</returns>
    private static string HideOutsideAscii(ReadOnlySequence<byte> query)
    {
        var escaped = new StringBuilder();
        foreach (ReadOnlyMemory<byte> segment in query)
        {
            foreach (ref byte one in MemoryMarshal.AsMemory(segment).Span)
            {
                if (Ascii.IsValid(one))
                {
                    escaped.Append((char)one);
                }
                else
                {
                    escaped.Append(Uri.HexEscape((char)one));
                    one = (byte)'x';
                }
            }
        }

        return escaped.ToString();
    }
}
