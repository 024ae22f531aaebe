namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>The bytes of a connection. One reader and one writer may work at the same time.</summary>
internal interface IByteStream
{
    /// <summary>Waits for bytes; 0 when no more will come.</summary>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer);

    ValueTask SendAsync(ReadOnlyMemory<byte> bytes);

    /// <summary>Half-closes the connection.</summary>
    void EndOutput();

    /// <summary>Cancels pending and future reads. Bytes already sent are still delivered. Thread-safe.</summary>
    void Close();

    /// <summary>Closes the connection immediately. Thread-safe.</summary>
    void Abort();
}
