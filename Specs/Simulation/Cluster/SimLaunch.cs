using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Client;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Member.Runtime.Duties;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using Akka.Actor;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>Runs the product's duties and readiness check for one run of a member. It has no listeners.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "A token source without a timer holds no resources.")]
internal sealed class SimLaunch : ILaunch
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly SimMember _member;
    private readonly SimWorld _world;
    private readonly int _run;
    private readonly ReadinessCheck _readiness;
    private readonly IActorRef _duties;

    public SimLaunch(SimMember member, MemberSettings settings, MemberStart start)
    {
        (_member, _world, _run) = (member, member.World, member.RunNumber);
        (Settings, Start, Time) = (settings, start, new SimTime(member, _run));
        _readiness = new ReadinessCheck(this);
        _duties = member.System!.ActorOf(DutiesActor.Props(this, _readiness), "duties");
    }

    public MemberSettings Settings { get; }

    public MemberStart Start { get; }

    public TimeProvider Time { get; }

    public MemberLog Log => (_, message, fields) => Logged(string.Join(
        ' ', fields.Select(static pair => $"{pair.Name}={pair.Value}").Prepend(message)));

    /// <summary>What the duties have logged.</summary>
    public List<string> Lines { get; } = [];

    public CancellationToken Stopping => _stopping.Token;

    public EtcdNode? Node => _member.Node;

    public void Serve(EtcdNode node) => _duties.Tell(
        new DutiesActor.Publish(node, () =>
        {
            _readiness.BeganToServe();
            _duties.Tell(new DutiesActor.BeginUpkeep(node), ActorRefs.NoSender);
        }),
        ActorRefs.NoSender);

    public void Removed() => _duties.Tell(new DutiesActor.Leave(), ActorRefs.NoSender);

    /// <summary>The first step of an orderly stop. The node keeps running.</summary>
    public void BeginToStop() => _stopping.Cancel();

    public void Fail(Exception failure)
    {
        if (failure is MemberRemovedException)
        {
            _world.Changes.StopsAsRemoved(_member);
        }
        else
        {
            _world.Fail($"a duty of member {_member.Number + 1} fails: {failure}");
        }
    }

    public Task<MemberReadiness> AskReadinessAsync(Member peer, TimeSpan timeout)
    {
        var report = new TaskCompletionSource<MemberReadiness>();
        SimMember asked = _world.Members.Single(member => member.Id == peer.Id);
        _member.After(_run, timeout, () => Report(MemberReadiness.NotReady(peer.Id, "does not respond")));
        Send(asked, asked.RunNumber, () => _ = RespondAsync());
        return report.Task;

        async Task RespondAsync()
        {
            MemberReadiness readiness = await asked.Launch._readiness.ReadinessAsync();
            Send(_member, _run, () => Report(readiness));
        }

        void Send(SimMember to, int run, Action arrive)
        {
            if (_world.Network.Connects(_member.Number, asked.Number))
            {
                to.After(run, _world.Settings.DelayMax * _world.Random.NextDouble(), arrive);
            }
        }

        void Report(MemberReadiness readiness)
        {
            _world.Changes.Surveyed();
            report.TrySetResult(readiness);
        }
    }

    private void Logged(string line)
    {
        _world.Trace($"{_member.Number + 1} logs: {line}");
        Lines.Add(line);
        if (line.StartsWith("promoted a learner", StringComparison.Ordinal))
        {
            _world.Count(SimFault.MemberAutoPromoted);
        }
    }
}
