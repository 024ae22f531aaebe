using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Client;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Sql;

namespace ActorEtcd.Specs.Benchmarks.Journals;

/// <summary>Measures one journal: each of 100 actors persists an event of 100 bytes as soon as its last one is stored.</summary>
internal static class Program
{
    private const int Actors = 100;

    private static long Persisted;

    /// <summary>The arguments are a label, the seconds to measure, and the HOCON that selects the journal. Prints a row of a Markdown table.</summary>
    private static async Task Main(string[] args)
    {
        var duration = TimeSpan.FromSeconds(double.Parse(args[1], CultureInfo.InvariantCulture));
        var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString(args[2])
            .WithFallback("akka { loglevel = ERROR, persistence.snapshot-store.plugin = akka.persistence.snapshot-store.inmem }")
            .WithFallback(EtcdPersistence.DefaultConfiguration())
            .WithFallback(SqlPersistence.DefaultConfiguration));
        var writers = Enumerable.Range(0, Actors).Select(number => system.ActorOf(Props.Create(() => new Writer($"writer-{number}")))).ToArray();
        await Task.WhenAll(writers.Select(static writer => writer.Ask<string>("start", TimeSpan.FromSeconds(30))));

        await Task.Delay(duration);
        var (before, clock) = (Interlocked.Read(ref Persisted), Stopwatch.StartNew());
        await Task.Delay(duration);
        var rate = (Interlocked.Read(ref Persisted) - before) / clock.Elapsed.TotalSeconds;

        // An actor whose write failed has stopped, and the rate would be that of fewer actors.
        await Task.WhenAll(writers.Select(static writer => writer.Ask<string>("stop", TimeSpan.FromSeconds(30))));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {args[0]} | {rate:N0} | {1000 * Actors / rate:N1} |"));
        await system.Terminate();
    }

    private sealed class Writer(string id) : UntypedPersistentActor
    {
        private static readonly byte[] Event = new byte[100];

        private bool _isStopped;

        public override string PersistenceId => id;

        protected override void OnRecover(object message)
        {
        }

        protected override void OnCommand(object message)
        {
            if (message is string command)
            {
                _isStopped = command == "stop";
                Sender.Tell(command);
            }

            if (!_isStopped)
            {
                Persist(Event, stored =>
                {
                    Interlocked.Increment(ref Persisted);
                    Self.Tell(stored);
                });
            }
        }
    }
}
