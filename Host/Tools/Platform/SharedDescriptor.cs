using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>A standard stream on Linux, which another process on its pipe or terminal may make non-blocking.</summary>
internal static partial class SharedDescriptor
{
    public const short Readable = 1;
    public const short Writable = 4;

    private const int Interrupted = 4;
    private const int WouldBlock = 11;

    /// <summary>Waits as a blocking call would have, and returns whether to repeat the call that failed.</summary>
    public static bool WaitToRepeat(int descriptor, short readiness, int error)
    {
        if (error == WouldBlock)
        {
            Wait(descriptor, readiness);
        }

        return error is WouldBlock or Interrupted;
    }

    public static void Wait(int descriptor, short readiness)
    {
        var wanted = new PollEntry { Descriptor = descriptor, Events = readiness, Returned = 0 };
        while (Poll(ref wanted, count: 1, timeout: -1) < 0 && Marshal.GetLastPInvokeError() == Interrupted)
        {
        }
    }

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(ref PollEntry entry, nuint count, int timeout);

    private struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}
