using ActorEtcd.Checkpoints;
using Akka.Dispatch;

namespace ActorEtcd.Host.Server;

/// <summary>
/// The disk actors' pinned dispatcher, with threads that sleep as soon as they have no work. Akka's own threads first
/// yield in a loop, which costs several times as much as the periodic messages of an idle member.
/// </summary>
internal sealed class SleepingPinnedDispatcher(Akka.Configuration.Config config, IDispatcherPrerequisites prerequisites)
    : MessageDispatcherConfigurator(config, prerequisites)
{
    public override MessageDispatcher Dispatcher() => new PinnedDispatcher(
        this,
        CheckpointActor.Dispatcher,
        Config.GetInt("throughput"),
        throughputDeadlineTime: null,
        new Factory(),
        Config.GetTimeSpan("shutdown-timeout"));

    private sealed class Factory : ExecutorServiceFactory
    {
        public override ExecutorService Produce(string id) => new SingleThread(id);
    }

    private sealed class SingleThread(string id) : ExecutorService(id)
    {
        private readonly Queue<IRunnable> _work = new();
        private bool _isRunning;
        private bool _isShutDown;

        public override void Execute(IRunnable run)
        {
            lock (_work)
            {
                _work.Enqueue(run);
                Monitor.Pulse(_work);
                if (!_isRunning)
                {
                    new Thread(RunAll) { IsBackground = true, Name = Id }.UnsafeStart();
                    _isRunning = true;
                }
            }
        }

        public override void Shutdown()
        {
            lock (_work)
            {
                _isShutDown = true;
                Monitor.Pulse(_work);
            }
        }

        private void RunAll()
        {
            while (Take() is { } run)
            {
                run.Run();
            }
        }

        private IRunnable? Take()
        {
            lock (_work)
            {
                while (_work.Count == 0 && !_isShutDown)
                {
                    Monitor.Wait(_work);
                }

                _isRunning = _work.TryDequeue(out var run);
                return run;
            }
        }
    }
}
