using Akka.Actor;
using Akka.Persistence;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Samples.BoxOffice;

public interface IShowCommand
{
    string Show { get; }
}

/// <summary>Buys the next seat. Repeating an order returns the same <see cref="Ticket"/>, so a customer without a response can retry.</summary>
public sealed record Buy(string Show, string Order) : IShowCommand;

public sealed record GetSales(string Show) : IShowCommand;

/// <summary>The persisted event, and the response to <see cref="Buy"/>.</summary>
public sealed record Ticket(string Show, string Order, int Seat, int Price);

public sealed record Sales(int Tickets, int Revenue);

public sealed record ShowSnapshot(Ticket[] Tickets);

/// <summary>A sharded entity that sells the seats of one show. Its events and snapshots are in the store.</summary>
public sealed class Show : ReceivePersistentActor
{
    public static readonly IReadOnlyList<string> Names = ["aida", "carmen", "fidelio", "norma", "otello", "tosca"];

    private const int EventsPerSnapshot = 20;

    private readonly Dictionary<string, Ticket> _tickets = [];

    public Show(string name, IOptionsMonitor<BoxOfficeOptions> options)
    {
        PersistenceId = $"show-{name}";
        Recover<SnapshotOffer>(offer => Array.ForEach(((ShowSnapshot)offer.Snapshot).Tickets, Apply));
        Recover<Ticket>(Apply);

        Command<Buy>(buy => Sell(buy, options.CurrentValue.Price));
        Command<GetSales>(_ => Sender.Tell(new Sales(_tickets.Count, _tickets.Values.Sum(static ticket => ticket.Price))));
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(static _ => { });
    }

    public override string PersistenceId { get; }

    private void Sell(Buy buy, int price)
    {
        if (_tickets.TryGetValue(buy.Order, out var sold))
        {
            Sender.Tell(sold);
            return;
        }

        Persist(new Ticket(buy.Show, buy.Order, Seat: _tickets.Count + 1, price), ticket =>
        {
            Apply(ticket);
            Sender.Tell(ticket);
            if (LastSequenceNr % EventsPerSnapshot == 0)
            {
                SaveSnapshot(new ShowSnapshot([.. _tickets.Values]));
            }
        });
    }

    private void Apply(Ticket ticket) => _tickets.Add(ticket.Order, ticket);
}
