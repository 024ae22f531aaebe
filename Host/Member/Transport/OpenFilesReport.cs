using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>Counts and logs a listener's failures to accept for lack of file descriptors. Thread-safe.</summary>
internal sealed class OpenFilesReport(EndPoint? address, Action<string> warn, TimeProvider time)
{
    private static long FailureCount;

    private readonly LogBackoff _backoff = new(time);

    /// <summary>Of all listeners, because the limit is that of the process.</summary>
    public static long Failures => Volatile.Read(ref FailureCount);

    public void AcceptFailed(SocketException failure)
    {
        if (failure.SocketErrorCode != SocketError.TooManyOpenSockets)
        {
            return;
        }

        Interlocked.Increment(ref FailureCount);
        if (_backoff.IsDue(about: "", happened: ""))
        {
            warn(ResourceProblems.OpenFiles(address).Line);
        }
    }
}
