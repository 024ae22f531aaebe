using System.Runtime.InteropServices;
using ActorEtcd.Wire;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Standard input, with line editing left to the terminal. On Unix, .NET's reader turns echo off until the process
/// exits normally, so what the user types between two reads is invisible. It also fails on a non-blocking descriptor.
/// </summary>
internal sealed partial class StandardInput() : SequentialStream(FileAccess.Read)
{
    private const int Input = 0;

    public static Stream Open() => OperatingSystem.IsLinux() ? new StandardInput()
        : OperatingSystem.IsWindows() ? Console.OpenStandardInput()
        : new FileStream(new SafeFileHandle(Input, ownsHandle: false), FileAccess.Read, bufferSize: 0);

    /// <summary>Reads a key from the terminal, without echo.</summary>
    public static ConsoleKeyInfo ReadKey()
    {
        // Asking also makes the terminal pass on single keys.
        if (OperatingSystem.IsLinux() && !Console.KeyAvailable)
        {
            SharedDescriptor.Wait(Input, SharedDescriptor.Readable);
        }

        return Console.ReadKey(intercept: true);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        nint count;
        while ((count = ReadBytes(Input, buffer, buffer.Length)) < 0)
        {
            int error = Marshal.GetLastPInvokeError();
            if (!SharedDescriptor.WaitToRepeat(Input, SharedDescriptor.Readable, error))
            {
                throw new IOException($"cannot read standard input: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }

        return (int)count;
    }

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static partial nint ReadBytes(int descriptor, Span<byte> bytes, nint count);
}
