using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActorEtcd.Persistence.Platform;

/// <summary>Linux <c>epoll</c> in one-shot mode. The instance stays open until the process exits.</summary>
internal sealed partial class Epoll
{
    private const int CloseOnExec = 0x80000;
    private const int Add = 1;
    private const int Modify = 3;
    private const int ReadableOnce = 0x1 | (1 << 30);
    private const int Interrupted = 4;

    /// <summary>An <c>epoll_event</c> is four bytes of flags and then our key, without a gap on x64 alone.</summary>
    private static readonly int KeyOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? sizeof(int) : sizeof(long);
    private static readonly int EventBytes = KeyOffset + sizeof(long);

    private readonly int _descriptor = Checked(Create(CloseOnExec), "epoll_create1");

    public static bool IsSupported => Os.IsLinux && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>Arms the socket, so that one <see cref="Wait"/> returns its key when it is readable.</summary>
    /// <param name="isFirst">The socket is not registered yet.</param>
    public void Ask(SafeSocketHandle socket, long key, bool isFirst)
    {
        Span<byte> wanted = stackalloc byte[EventBytes];
        MemoryMarshal.Write(wanted, ReadableOnce);
        MemoryMarshal.Write(wanted[KeyOffset..], key);
        Checked(Control(_descriptor, isFirst ? Add : Modify, socket, wanted), "epoll_ctl");
    }

    /// <summary>Blocks until there are keys. Of the threads that wait, the kernel wakes the one that came last.</summary>
    /// <returns>How many; none after a signal.</returns>
    public int Wait(Span<long> keys)
    {
        Span<byte> events = stackalloc byte[keys.Length * EventBytes];
        int count = WaitFor(_descriptor, events, keys.Length, Timeout.Infinite);
        count = count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count, "epoll_wait");
        for (int at = 0; at < count; at++)
        {
            keys[at] = MemoryMarshal.Read<long>(events[((at * EventBytes) + KeyOffset)..]);
        }

        return count;
    }

    private static int Checked(int result, string call) => result >= 0 ? result : throw new IOException($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int epoll, int operation, SafeSocketHandle socket, ReadOnlySpan<byte> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitFor(int epoll, Span<byte> events, int eventsMax, int milliseconds);
}
