using ActorEtcd.Persistence.Platform;
using Microsoft.Win32.SafeHandles;

namespace ActorEtcd.Persistence.Files;

/// <summary>
/// Frees the blocks of a deleted file in steps. On a volume that discards freed blocks, freeing a whole WAL file holds up every write for
/// tens of milliseconds. Linux only.
/// </summary>
internal static class DeletedFile
{
    public const int StepBytes = 1 << 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Closes the file in the end. It is not changed if anyone else can read it, such as a running copy or a hard link.</summary>
    /// <param name="file">Its deletion must be durable, or a crash could bring back a part of it.</param>
    public static Task FreeAsync(SafeFileHandle file) => Task.Factory.StartNew(
        () => Free(file, static () => Thread.Sleep(Pause)), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    internal static void Free(SafeFileHandle file, Action pause)
    {
        try
        {
            for (var length = RandomAccess.GetLength(file) - StepBytes; length > 0; length -= StepBytes)
            {
                pause();
                if (!LinuxFiles.IsLastReference(file))
                {
                    return;
                }

                RandomAccess.SetLength(file, length);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Closing frees the rest.
        }
        finally
        {
            file.Dispose();
        }
    }
}
