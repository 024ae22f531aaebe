using System.Collections.Concurrent;
using ActorEtcd.Client;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;
using Akka.Pattern;
using Akka.Persistence;
using Xunit;

namespace ActorEtcd.Specs.Host.TestKit;

/// <summary>
/// Each instance has a persistent ledger that books numbered orders once, saves snapshots and deletes the events in
/// them. After a recovery, the ledger's producer repeats its last order.
/// </summary>
internal abstract class SnapshottingApplication : PlantedApplication
{
    private const int EventsPerSnapshot = 10;

    /// <summary>The last order that each ledger has confirmed.</summary>
    private readonly ConcurrentDictionary<string, int> _confirmed = [];
    private readonly ConcurrentQueue<string> _errors = [];

    protected virtual bool DeletesEarly => false;

    protected virtual bool ForgetsOrders => false;

    public override Task CheckAsync(EtcdCluster cluster)
    {
        Assert.Empty(_errors);
        return Task.CompletedTask;
    }

    protected override void AddTo(AkkaConfigurationBuilder akka, EtcdMember instance)
    {
        var id = $"{GetType().Name}-{IsWrong}-{instance}";
        var ledger = Backoff.OnStop(Props.Create(() => new Ledger(this, id)), id, Pace, Pace, 0, maxNrOfRetries: -1);
        akka.WithEtcdPersistence().StartActors((system, _) => { system.ActorOf(BackoffSupervisor.Props(ledger), id); });
    }

    private sealed class Ledger : ReceivePersistentActor, IWithTimers
    {
        private int _booked;
        private int _lastOrder;

        public Ledger(SnapshottingApplication shop, string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer =>
            {
                var state = (int[])offer.Snapshot;
                (_booked, _lastOrder) = (state[0], shop.ForgetsOrders ? 0 : state[1]);
            });
            Recover<int>(Book);
            Recover<RecoveryCompleted>(_ => Send(Math.Max(1, shop._confirmed.GetValueOrDefault(id))));
            Command<int>(order => order <= _lastOrder, Confirm);
            Command<int>(order => Persist(order, _ =>
            {
                Book(order);
                Confirm(order);
                if (LastSequenceNr % EventsPerSnapshot == 0)
                {
                    SaveSnapshot(new[] { _booked, _lastOrder });
                    if (shop.DeletesEarly)
                    {
                        DeleteMessages(LastSequenceNr);
                    }
                }
            }));
            Command<SaveSnapshotSuccess>(saved => DeleteMessages(saved.Metadata.SequenceNr));

            void Confirm(int order)
            {
                if (_booked != _lastOrder)
                {
                    shop._errors.Enqueue($"{id} has booked {_booked} of {_lastOrder} orders");
                }

                shop._confirmed[id] = order;
                Send(order + 1);
            }
        }

        public override string PersistenceId { get; }

        public ITimerScheduler Timers { get; set; } = null!;

        private void Book(int order) => (_booked, _lastOrder) = (_booked + 1, order);

        private void Send(int order) => Timers.StartSingleTimer("next", order, Pace);
    }
}
