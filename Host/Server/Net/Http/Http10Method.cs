using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Http.Features;

namespace ActorEtcd.Host.Server.Net.Http;

/// <summary>
/// Kestrel refuses a POST or PUT over HTTP/1.0 that has no length, as nginx forwards one without a body. It has no
/// option for that, but frames any other method as etcd does. So it sees these methods with a small first letter.
/// </summary>
internal sealed class Http10Method
{
    private bool _isBeforeRequestLine = true;
    private string? _hidden;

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
    }

    public void BeginRequest(IHttpRequestFeature request)
    {
        request.Method = _hidden ?? request.Method;
        (_hidden, _isBeforeRequestLine) = (null, false);
    }

    public void EndRequest() => _isBeforeRequestLine = true;
}
