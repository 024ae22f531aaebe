using Akka.Configuration;
using Akka.Dispatch;

namespace ActorEtcd.TestKit;

/// <summary>Runs actors on the thread pool, behind their instance's <see cref="PauseGate"/>.</summary>
/// <remarks>A suspended actor still takes system messages, and Akka resumes an <c>await</c> with one.</remarks>
internal sealed class PausableExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id)
        => new Executor(id, Prerequisites.Settings.Setup.Get<MemberLinksSetup>().Value.Gate);

    private sealed class Executor(string id, PauseGate gate) : ExecutorService(id)
    {
        public override void Execute(IRunnable run) => gate.Run(run.Run);

        public override void Shutdown()
        {
            // The thread pool owns the threads.
        }
    }
}
