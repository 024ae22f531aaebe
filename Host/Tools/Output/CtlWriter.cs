using System.Text;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Problems;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>A buffered writer that interleaves text with raw key and value bytes, preserving their order.</summary>
internal sealed class CtlWriter
{
    private const int FlushAt = 64 << 10;

    private readonly Stream _stream;
    private readonly bool _isTerminal;
    private readonly Lock _gate = new();
    private byte[] _buffer = new byte[4096];
    private int _count;

    /// <param name="isTerminal">Whether to escape control characters. A pipe or a file gets the exact bytes.</param>
    public CtlWriter(Stream stream, bool isTerminal = false) => (_stream, _isTerminal) = (stream, isTerminal);

    public void Write(string text) => WriteControl(_isTerminal ? PrintableText.Lines(text) : text);

    /// <summary>Writes the program's own sequences for a terminal, which are never escaped.</summary>
    public void WriteControl(string text)
    {
        lock (_gate)
        {
            var span = Reserve(Encoding.UTF8.GetMaxByteCount(text.Length));
            _count += LosslessUtf8.Encode(text, span);
        }
    }

    public void WriteLine(string text)
    {
        Write(text + "\n");
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (_isTerminal)
        {
            Write(LosslessUtf8.Decode(bytes));
            return;
        }

        lock (_gate)
        {
            if (bytes.Length >= FlushAt)
            {
                FlushLocked();
                _stream.Write(bytes);
                return;
            }

            bytes.CopyTo(Reserve(bytes.Length));
            _count += bytes.Length;
        }
    }

    public void WriteLine(ByteString bytes)
    {
        Write(bytes.Span);
        Write("\n"u8);
    }

    public void Flush()
    {
        lock (_gate)
        {
            FlushLocked();
            _stream.Flush();
        }
    }

    private Span<byte> Reserve(int size)
    {
        if (_count > FlushAt)
        {
            FlushLocked();
        }

        if (_buffer.Length - _count < size)
        {
            Array.Resize(ref _buffer, Math.Max(_buffer.Length * 2, _count + size));
        }

        return _buffer.AsSpan(_count);
    }

    private void FlushLocked()
    {
        _stream.Write(_buffer, 0, _count);
        _count = 0;
    }
}
