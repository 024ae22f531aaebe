using System.Buffers;

namespace ActorEtcd.Host.Server.Api.Gateway;

/// <summary>
/// Finds where a JSON object ends while its bytes arrive, looking at each byte once. It does not validate. The JSON parser cannot do
/// this, because it restarts an incomplete string from its beginning.
/// </summary>
internal sealed class JsonValueEnd
{
    private long _scanned;
    private int _depth;
    private bool _isInString;
    private bool _isEscaped;

    /// <summary>Whether the new bytes of the buffer close the outermost bracket.</summary>
    /// <param name="buffer">The value so far, from its first byte.</param>
    public bool IsIn(in ReadOnlySequence<byte> buffer)
    {
        foreach (var segment in buffer.Slice(_scanned))
        {
            foreach (var next in segment.Span)
            {
                _scanned++;
                if (Closes(next))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private bool Closes(byte next)
    {
        if (_isInString)
        {
            _isInString = _isEscaped || next != '"';
            _isEscaped = !_isEscaped && next == '\\';
            return false;
        }

        _isInString = next == '"';
        _depth += next is (byte)'{' or (byte)'[' ? 1 : 0;
        return next is (byte)'}' or (byte)']' && --_depth <= 0;
    }
}
