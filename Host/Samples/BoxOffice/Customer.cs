using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.Samples.BoxOffice;

/// <summary>Buys a ticket through this instance every two seconds, so that there is something to watch.</summary>
internal sealed class Customer(string instance, IRequiredActor<Show> shows) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var region = await shows.GetAsync(stoppingToken);
        using var timer = new PeriodicTimer(Interval);
        var buy = NewOrder();
        do
        {
            try
            {
                var ticket = await region.Ask<Ticket>(buy, Interval, stoppingToken);
                Console.WriteLine($"{instance}: seat {ticket.Seat} of {ticket.Show} for {ticket.Price}");
                buy = NewOrder();
            }
            catch (AskTimeoutException)
            {
                Console.WriteLine($"{instance}: waiting for {buy.Show}");
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private static Buy NewOrder() => new(Show.Names[Random.Shared.Next(Show.Names.Count)], $"{Guid.NewGuid():n}");
}
