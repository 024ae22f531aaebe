using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Persistence;

/// <summary>Classifies I/O errors by the errno or Windows code in <see cref="Exception.HResult"/>.</summary>
internal static class DiskErrors
{
    public const int WindowsSharingViolation = unchecked((int)0x80070020);

    private const int InputOutput = 5;
    private const int CrossDevice = 18;
    private const int InvalidArgument = 22;
    private const int NoSpace = 28;
    private const int WindowsAccessDenied = unchecked((int)0x80070005);
    private const int WindowsOtherDevice = unchecked((int)0x80070011);
    private const int WindowsCrc = unchecked((int)0x80070017);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);

    /// <summary>
    /// Whether stored data is lost: the device cannot read it, or the file is missing or truncated. Other errors, such as
    /// too many open files or a missing permission, do not indicate corruption.
    /// </summary>
    public static bool IsDataLoss(Exception failure) =>
        failure is EndOfStreamException or FileNotFoundException
        || (failure is IOException && failure.HResult is InputOutput or WindowsCrc);

    public static IOException NoSpaceLeft() => new("No space left on device", NoSpace);

    /// <summary>Whether the error is EINVAL.</summary>
    public static bool IsInvalidArgument(IOException failure) => failure.HResult == InvalidArgument;

    /// <summary>Whether a rename failed because the target is on another file system.</summary>
    public static bool IsCrossDevice(IOException failure) => failure.HResult is CrossDevice or WindowsOtherDevice;

    /// <summary>Whether Windows may have refused a rename or deletion because the file is open.</summary>
    public static bool MayBeInUse(IOException failure) => failure.HResult is WindowsSharingViolation or WindowsAccessDenied;

    /// <summary>Whether a write failed for lack of disk space. Earlier writes are intact.</summary>
    public static bool IsNoSpace(Exception? failure) =>
        failure is IOException
        && (failure.HResult is NoSpace or WindowsDiskFull or WindowsHandleDiskFull || failure.HResult == Os.QuotaExceeded || IsNoSpace(failure.InnerException));
}
