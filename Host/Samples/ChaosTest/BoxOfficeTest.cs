// Customers buy tickets while instances are partitioned, killed and wiped. docs/embedding/sample.md explains how to run it.
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Samples.BoxOffice;
using ActorEtcd.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace ActorEtcd.Samples.ChaosTest;

public class BoxOfficeTest
{
    private const int NewPrice = 35;

    private static int LastPort = Random.Shared.Next(30_000, 32_500);

    [Fact]
    public Task No_acknowledged_ticket_is_lost_and_there_are_never_two_reporters()
        => RunAsync(seed: 42, randomFaults: 5, FreePort);

    internal static async Task RunAsync(int seed, int randomFaults, Func<int> freePort)
    {
        await using var cluster = await EtcdCluster.StartAsync(new EtcdClusterOptions
        {
            Members = 3,
            Clients = 2,
            IncludeRemoting = true,
            Seed = seed,
            ConfigureHost = (host, _) => host.AddBoxOffice(),
            ConfigureAkka = (akka, instance) => akka.WithBoxOffice(instance.Name, freePort(), instances: 5),
        });
        using var office = new Auditor(cluster);
        using var customers = new Customers(cluster);
        await cluster.WaitForAkkaClusterAsync();
        var first = await office.NextReportAsync(cluster.Members[0]);

        // The singleton's instance is cut off and keeps running, while an instance of the other kind is killed.
        var reporter = cluster.Instances.Single(instance => instance.Name == first.Instance);
        var killed = Pick(reporter.IsClientOnly ? cluster.Members : cluster.Clients);
        cluster.Partition(reporter);
        await killed.KillAsync();
        await office.FailOverAsync(reporter, killed);

        // The member among them returns with an empty disk.
        await (reporter.IsClientOnly ? killed : reporter).WipeAsync();
        cluster.Heal();
        await Task.WhenAll(reporter.StartAsync(), killed.StartAsync());
        await cluster.WaitForAkkaClusterAsync();

        await cluster.WaitUntilAsync("the new price", async () =>
            await cluster.Members[0].Etcd.PutAsync($"{BoxOfficeOptions.Prefix}Price", $"{NewPrice}") > 0);
        await UntilAsync("every instance to see it", () => cluster.Instances.All(static instance =>
            instance.Services.GetRequiredService<IOptionsMonitor<BoxOfficeOptions>>().CurrentValue.Price == NewPrice));

        await cluster.RunFaultsAsync(new EtcdFaultSchedule
        {
            Rounds = randomFaults,
            DuringFault = office.FailOverAsync,
            AfterFault = () => cluster.WaitForAkkaClusterAsync(),
        });

        await UntilAsync("a sale at the new price", () =>
            customers.Tickets.Any(static ticket => ticket.Price == NewPrice));
        var tickets = customers.FinishAsync();
        await UntilAsync("the last orders", () => tickets.IsCompleted);

        // Afterwards every show knows only what the store has kept.
        await Task.WhenAll(cluster.Instances.Select(static instance => instance.KillAsync()));
        foreach (var instance in cluster.Instances)
        {
            await instance.StartAsync();
        }

        var last = await office.NextReportAsync(cluster.Members[0]);
        await office.FinishAsync();
        AssertNothingIsLost(await tickets, last);
        AssertReportersTookTurns(await office.ReportsUntilAsync(last));

        Task UntilAsync(string what, Func<bool> holds) => cluster.WaitUntilAsync(what, () => Task.FromResult(holds()));

        EtcdMember Pick(IReadOnlyList<EtcdMember> instances) => instances[cluster.Random.Next(instances.Count)];
    }

    private static void AssertNothingIsLost(Ticket[] acknowledged, Report report)
    {
        Assert.Equal((acknowledged.Length, acknowledged.Sum(static ticket => ticket.Price)), (report.Tickets, report.Revenue));
        Assert.All(
            acknowledged.GroupBy(static ticket => ticket.Show),
            static show => Assert.Equal(Enumerable.Range(1, show.Count()), show.Select(static ticket => ticket.Seat).Order()));
    }

    // No reporter wrote after its successor had, and no two shared a lease.
    private static void AssertReportersTookTurns(List<Report> reports)
    {
        var tokens = reports.ConvertAll(static report => report.Token);
        Assert.Equal(tokens.Order(), tokens);
        Assert.True(tokens.Distinct().Count() >= 2, "the history spans a change of the reporter");
        Assert.All(reports.GroupBy(static report => report.Token), static term => Assert.Single(term.DistinctBy(static report => report.Instance)));
    }

    // An instance binds its port seconds later, when an outgoing connection could have taken an ephemeral one.
    private static int FreePort()
    {
        while (true)
        {
            var port = Interlocked.Increment(ref LastPort);
            using var listener = new TcpListener(IPAddress.Loopback, port);
            try
            {
                listener.Start();
                return port;
            }
            catch (SocketException)
            {
                // Another program has it.
            }
        }
    }
}
