using System.Net.Sockets;

namespace ActorEtcd.Host.Server.Net.Http2;

/// <summary>Socket operations for clear-text connections.</summary>
internal static class SocketExtensions
{
    public static ValueTask SendAllAsync(this Socket socket, ReadOnlyMemory<byte> bytes)
    {
        ValueTask<int> sent = socket.SendAsync(bytes, SocketFlags.None);
        if (!sent.IsCompletedSuccessfully)
        {
            return SendRestAsync(socket, sent, bytes);
        }

        int count = sent.Result;
        return count == bytes.Length ? ValueTask.CompletedTask : SendRestAsync(socket, new ValueTask<int>(count), bytes);
    }

    public static void ShutdownUnlessEnded(this Socket socket, SocketShutdown how)
    {
        try
        {
            socket.Shutdown(how);
        }
        catch (Exception ended) when (ended is SocketException or ObjectDisposedException)
        {
            // The client has already closed it.
        }
    }

    private static async ValueTask SendRestAsync(Socket socket, ValueTask<int> sent, ReadOnlyMemory<byte> bytes)
    {
        int count = await sent;
        while (count < bytes.Length)
        {
            count += await socket.SendAsync(bytes[count..], SocketFlags.None);
        }
    }
}
