using ActorEtcd.Dispatch;
using Akka.Dispatch;

namespace ActorEtcd.Persistence.Journal;

/// <summary>A thread for each writer, and the pool for everything else.</summary>
/// <param name="mayPoolWait">
/// Whether a thread that runs actors may wait for the device, one at a time. A member alone answers a lone put in seven eighths of the time and
/// with four fifths of the processor time when no other thread is woken to write. With others it is seven hundredths slower.
/// </param>
internal sealed class WalThreads(Func<bool> mayPoolWait) : IWalThreads
{
    public static readonly WalThreads Instance = new(static () => false);

    private const string WriterName = "etcd-wal-writer";

    /// <summary>There are more threads only while foreign code holds some up.</summary>
    public int IdleMax => 2;

    public void StartWriter(Func<bool> turn) => new Thread(() => RunAll(turn)) { IsBackground = true, Name = WriterName }.UnsafeStart();

    public bool TryWriteNext(IRunnable turn)
    {
        if (!mayPoolWait())
        {
            return false;
        }

        Relay.ExecuteWaiting(turn);
        return true;
    }

    public Task Run(Action work) => Task.Run(work);

    private static void RunAll(Func<bool> turn)
    {
        while (turn())
        {
        }
    }
}
