using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using ActorEtcd.Host.Server.Net.Http2;

namespace ActorEtcd.Host.Server.Net.Polling;

/// <summary>
/// A polled socket as the transport under TLS. Unlike Kestrel's transport, it passes no bytes between threads: the polling thread
/// decrypts and serves a request, and the responding thread encrypts and sends.
/// </summary>
internal sealed class PolledStream : Stream, IDuplexPipe
{
    /// <summary>Two full TLS records. The buffer is rented only while it holds unread bytes.</summary>
    private const int ReadBytes = 32 * 1024;

    private readonly Socket _socket;
    private readonly PolledReader _reader;
    private (Stream Input, Stream Output)? _pipes;

    public PolledStream(Socket socket, PolledReader reader)
    {
        _socket = socket;
        _reader = reader;
        Input = PipeReader.Create(this, new StreamPipeReaderOptions(bufferSize: ReadBytes, leaveOpen: true, useZeroByteReads: true));
        Output = PipeWriter.Create(this, new StreamPipeWriterOptions(leaveOpen: true));
    }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Continues on a transport that has taken over the socket. No read or write may be pending.</summary>
    public void ContinueOn(IDuplexPipe transport) => _pipes = (transport.Input.AsStream(), transport.Output.AsStream());

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        => _pipes?.Input.ReadAsync(buffer, cancellationToken) ?? ReceiveAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        => _pipes?.Output.WriteAsync(buffer, cancellationToken) ?? SendAsync(buffer);

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
        // Nothing is buffered here.
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    // An empty read precedes every other, and waits for the poller.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            SocketError error = SocketError.WouldBlock;
            int count = buffer.IsEmpty ? 0 : _socket.Receive(buffer.Span, SocketFlags.None, out error);
            return error switch
            {
                SocketError.Success => count,
                SocketError.WouldBlock => await _reader.ReceiveAsync(buffer, SocketFlags.None, cancellation),
                _ => throw new SocketException((int)error),
            };
        }
        catch (SocketException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await _socket.SendAllAsync(bytes);
        }
        catch (SocketException failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }
}
