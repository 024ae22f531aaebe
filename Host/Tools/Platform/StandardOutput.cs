using System.Runtime.InteropServices;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// Standard output or standard error of a Unix tool. .NET's console stream ignores a closed pipe, so <c>watch | head</c> would never
/// end. A failure on standard output ends the process here, because commands also print from callbacks that cannot report one.
/// </summary>
internal sealed partial class StandardOutput : SequentialStream
{
    private const int Output = 1;
    private const int Errors = 2;
    private const int BrokenPipe = 32;

    private readonly int _descriptor;

    private StandardOutput(int descriptor)
        : base(FileAccess.Write) => _descriptor = descriptor;

    public static Stream Open() => OperatingSystem.IsLinux() ? new StandardOutput(Output) : Console.OpenStandardOutput();

    /// <summary>Failures are ignored: a lost warning must not end <c>lock</c> while its command runs.</summary>
    public static Stream OpenError() => OperatingSystem.IsLinux() ? new StandardOutput(Errors) : Console.OpenStandardError();

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        int error = WriteAll(_descriptor, buffer);
        if (error == 0 || _descriptor != Output)
        {
            return;
        }

        if (error == BrokenPipe)
        {
            ProcessSignals.DieBy(ProcessSignals.BrokenPipe);
        }

        _ = WriteAll(Errors, Encoding.UTF8.GetBytes($"Error: cannot write to standard output: {Marshal.GetPInvokeErrorMessage(error)}\n"));
        Environment.Exit(CtlExit.Error);
    }

    /// <summary>Returns the error number, or 0.</summary>
    private static int WriteAll(int descriptor, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            nint written = WriteBytes(descriptor, bytes, bytes.Length);
            int error = written < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (error != 0 && !SharedDescriptor.WaitToRepeat(descriptor, SharedDescriptor.Writable, error))
            {
                return error;
            }

            bytes = bytes[Math.Max(0, (int)written)..];
        }

        return 0;
    }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteBytes(int descriptor, ReadOnlySpan<byte> bytes, nint count);
}
