using System.Runtime.ExceptionServices;
using ActorEtcd.Client;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Runtime.Duties;

/// <summary>
/// Drives a <see cref="LearnerPromoter"/>, one check at a time.
/// <code>
/// Due          starts a check
/// StepDone     waits an election timeout for the next
/// StepFailed   fails, and waits as long after its restart
/// </code>
/// </summary>
internal sealed class PromoterActor(ILaunch launch, EtcdNode node, ClusterSurvey survey) : UntypedActor, IWithTimers
{
    private readonly LearnerPromoter _promoter = new(launch.Settings.ElectionTimeout, launch.Time, launch.Log)
    {
        Learners = () => node.Status.Leader == node.Settings.Raft.Id
            ? node.Members.Members.Values.Where(static member => member.IsLearner)
            : [],
        Survey = survey.RunAsync,
        Promote = id => node.MemberPromoteAsync(id).AsTask(),
    };

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ILaunch launch, EtcdNode node, ClusterSurvey survey)
        => Akka.Actor.Props.Create(() => new PromoterActor(launch, node, survey));

    protected override void PreStart() => Wait();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due: Check(); break;
            case StepDone: Wait(); break;
            case StepFailed failed: ExceptionDispatchInfo.Throw(failed.Cause); break;
            default: Unhandled(message); break;
        }
    }

    private void Wait() => Timers.StartSingleTimer(Due.Instance, Due.Instance, launch.Settings.ElectionTimeout);

    private void Check() => _ = _promoter.CheckAsync(launch.Stopping)
        .PipeTo(Self, success: static () => new StepDone(), failure: static cause => new StepFailed(cause));
}
