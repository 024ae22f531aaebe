using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>A leader's worker that should stop when it is cancelled. One step may still be late.</summary>
internal sealed class DeafWorker : PlantedApplication
{
    private readonly List<long> _lateSteps = [];
    private long _newestTerm;

    public override Task CheckAsync(EtcdCluster cluster)
    {
        lock (_lateSteps)
        {
            Assert.Distinct(_lateSteps);
        }

        return Task.CompletedTask;
    }

    protected override void AddTo(IServiceCollection services, EtcdMember instance)
        => services.AddSingleton(this).AddEtcdLeaderService<Worker>("billing");

    private void Step(long term)
    {
        lock (_lateSteps)
        {
            _newestTerm = Math.Max(_newestTerm, term);
            if (term < _newestTerm)
            {
                _lateSteps.Add(term);
            }
        }
    }

    private sealed class Worker(DeafWorker application, Akka.Actor.ActorSystem process) : IEtcdLeaderWorker
    {
        public async Task RunAsync(IEtcdHeldKey term, CancellationToken cancellationToken)
        {
            var stop = application.IsWrong ? CancellationToken.None : cancellationToken;
            while (!stop.IsCancellationRequested && !process.WhenTerminated.IsCompleted)
            {
                await Task.Delay(Pace, CancellationToken.None).ConfigureAwait(false);
                application.Step(term.FencingRevision);
            }
        }
    }
}
