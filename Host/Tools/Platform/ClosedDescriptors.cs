using System.Runtime.InteropServices;
using System.Text;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Opens <c>/dev/null</c> in place of a closed stdin, stdout or stderr, as the Go runtime does. Otherwise the .NET runtime reuses those
/// descriptors for its own files, and the first log line crashes the process.
/// </summary>
internal static partial class ClosedDescriptors
{
    private const int StandardError = 2;
    private const int GetFlags = 1;
    private const int CloseOnExec = 1;
    private const int Duplicate = 1030;

    /// <summary>
    /// Re-executes the process if a standard descriptor was closed at launch, since a descriptor cannot be taken back from the runtime.
    /// The runtime's descriptors are recognized by their close-on-exec flag, which inherited ones never have.
    /// </summary>
    public static void Replace()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        var closed = Enumerable.Range(0, StandardError + 1).Where(IsClosed).ToArray();
        if (closed.Length == 0)
        {
            return;
        }

        using var devNull = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var duplicate = Fcntl((int)devNull.DangerousGetHandle(), Duplicate, StandardError + 1);
        var program = Environment.ProcessPath;
        if (duplicate < 0 || program is null)
        {
            return;
        }

        var arguments = File.ReadAllBytes("/proc/self/cmdline");
        foreach (var descriptor in closed)
        {
            _ = Dup2(duplicate, descriptor);
        }

        Start(program, arguments);
    }

    private static bool IsClosed(int descriptor) => Fcntl(descriptor, GetFlags, 0) is < 0 or CloseOnExec;

    /// <summary>Calls <c>execv</c>; returns only on failure.</summary>
    /// <param name="arguments">The raw, NUL-terminated arguments from <c>/proc/self/cmdline</c>.</param>
    private static unsafe void Start(string program, byte[] arguments)
    {
        fixed (byte* path = Encoding.UTF8.GetBytes(program + '\0'))
        fixed (byte* first = arguments)
        {
            var count = arguments.AsSpan().Count((byte)0);
            var list = stackalloc byte*[count + 1];
            var next = first;
            for (var i = 0; i < count; i++)
            {
                list[i] = next;
                next += MemoryMarshal.CreateReadOnlySpanFromNullTerminated(next).Length + 1;
            }

            list[count] = null;
            _ = Execv(path, list);
        }
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Fcntl(int descriptor, int command, int argument);

    [LibraryImport("libc", EntryPoint = "dup2")]
    private static partial int Dup2(int from, int to);

    [LibraryImport("libc", EntryPoint = "execv")]
    private static unsafe partial int Execv(byte* path, byte** arguments);
}
