using ActorEtcd.Dispatch;
using Akka.Dispatch;

namespace ActorEtcd.Persistence.Journal;

/// <summary>A thread for each writer, and the pool for everything else.</summary>
/// <param name="mayPoolWait">
/// Whether one actor thread at a time may block on the disk. That saves a single member 12% of a lone put's latency, but is 7% slower
/// with peers.
/// </param>
internal sealed class WalThreads(Func<bool> mayPoolWait) : IWalThreads
{
    public static readonly WalThreads Instance = new(static () => false);

    private const string WriterName = "etcd-wal-writer";

    /// <summary>More threads exist only while continuations block some.</summary>
    public int IdleMax => 2;

    public void StartWriter(Func<bool> turn) => new Thread(() => RunAll(turn)) { IsBackground = true, Name = WriterName }.UnsafeStart();

    public bool TryWriteNext(IRunnable turn)
    {
        if (!mayPoolWait())
        {
            return false;
        }

        InlineExecutor.ExecuteBlocking(turn);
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
