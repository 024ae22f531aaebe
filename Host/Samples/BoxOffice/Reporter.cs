using System.Text.Json;
using ActorEtcd.Client;
using Akka.Actor;
using Akka.Cluster;
using Akka.Coordination;
using Akka.Hosting;

namespace ActorEtcd.Samples.BoxOffice;

/// <summary>The sales of all shows, with the instance that added them up and the fencing token of its lease.</summary>
public sealed record Report(int Tickets, int Revenue, string Instance, long Token);

/// <summary>A cluster singleton that writes a <see cref="Report"/> every second. Akka runs it only while it holds the store's lease.</summary>
public sealed class Reporter : ReceiveActor, IWithTimers
{
    public const string Name = "reporter";
    public const string Key = "box-office/report";

    private const string Tick = "tick";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    private readonly string _instance;
    private readonly IEtcd _etcd;
    private readonly IActorRef _shows = ActorRegistry.For(Context.System).Get<Show>();
    private readonly EtcdLease _lease = LeaseOf(Context.System);

    public Reporter(string instance, IEtcd etcd)
    {
        (_instance, _etcd) = (instance, etcd);
        Receive<string>(_ => ReportAsync().PipeTo(Self, success: static () => new Status.Success(null)));

        // A show or the store may be unavailable during a failover, and the next report makes up for it.
        Receive<Status>(_ => Timers!.StartSingleTimer(Tick, Tick, Interval));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The lease that the singleton's manager acquires on this instance, under the name and owner that Akka gives it.</summary>
    public static EtcdLease LeaseOf(ActorSystem system) => (EtcdLease)LeaseProvider.Get(system).GetLease(
        $"{system.Name}-singleton-akka://{system.Name}/user/{Name}", "akka.etcd.coordination", Cluster.Get(system).SelfAddress.HostPort());

    protected override void PreStart() => Self.Tell(Tick);

    private async Task ReportAsync()
    {
        if (_lease.FencingRevision is not { } token)
        {
            return;
        }

        var sales = await Task.WhenAll(Show.Names.Select(show => _shows.Ask<Sales>(new GetSales(show), AskTimeout)));
        var report = new Report(sales.Sum(static show => show.Tickets), sales.Sum(static show => show.Revenue), _instance, token);

        // The condition fences the write, in case this instance was paused and has not noticed that it lost the lease.
        await _etcd.Transaction()
            .IfUnchanged($"/akka/leases/{_lease.Settings.LeaseName}", token)
            .ThenPut(Key, JsonSerializer.Serialize(report))
            .CommitAsync();
    }
}
