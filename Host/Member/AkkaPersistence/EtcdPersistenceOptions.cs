using System.Text;
using ActorEtcd.Host.Member.Runtime;
using Akka.Persistence.Journal;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Options of <c>WithEtcdPersistence</c>. Unset properties keep the values of the HOCON configuration.</summary>
public sealed class EtcdPersistenceOptions
{
    private readonly List<(Type Event, Type Adapter)> _adapters = [];

    /// <summary>The prefix of all keys; <c>/akka/persistence/</c> by default. Applications that share a cluster need different prefixes.</summary>
    public string? Prefix { get; set; }

    /// <summary>Whether the journal and the snapshot store become the defaults of the actor system. True by default.</summary>
    public bool IsDefault { get; set; } = true;

    /// <summary>Binds an event adapter to a type of event and its subtypes, for example to tag them.</summary>
    /// <typeparam name="TEvent">The type of event.</typeparam>
    /// <typeparam name="TAdapter">An <see cref="IWriteEventAdapter"/>, an <see cref="IReadEventAdapter"/> or both.</typeparam>
    /// <returns>These options.</returns>
    /// <exception cref="ArgumentException">The type is not an event adapter.</exception>
    public EtcdPersistenceOptions AddEventAdapter<TEvent, TAdapter>()
    {
        _adapters.Add(typeof(TAdapter).IsAssignableTo(typeof(IWriteEventAdapter)) || typeof(TAdapter).IsAssignableTo(typeof(IReadEventAdapter))
            ? (typeof(TEvent), typeof(TAdapter))
            : throw new ArgumentException($"{typeof(TAdapter)} must implement IWriteEventAdapter or IReadEventAdapter"));
        return this;
    }

    internal string ToHocon()
    {
        const string Journal = EtcdPersistence.JournalPluginId;
        const string Snapshots = EtcdPersistence.SnapshotPluginId;
        var hocon = new StringBuilder();
        if (IsDefault)
        {
            Line($"akka.persistence.journal.plugin = \"{Journal}\"");
            Line($"akka.persistence.snapshot-store.plugin = \"{Snapshots}\"");
        }

        if (Prefix is not null)
        {
            Line($"{Journal}.prefix = {MemberHocon.Quote(Prefix)}");
            Line($"{Snapshots}.prefix = {MemberHocon.Quote(Prefix)}");
        }

        foreach (var adapter in _adapters.Select(static binding => binding.Adapter).Distinct())
        {
            Line($"{Journal}.event-adapters {{ {NameOf(adapter)} = {MemberHocon.Quote(adapter.AssemblyQualifiedName!)} }}");
        }

        foreach (var bindings in _adapters.GroupBy(static binding => binding.Event, static binding => NameOf(binding.Adapter)))
        {
            Line($"{Journal}.event-adapter-bindings {{ {MemberHocon.Quote(bindings.Key.AssemblyQualifiedName!)} = [{string.Join(", ", bindings)}] }}");
        }

        return hocon.ToString();

        void Line(string line) => hocon.Append(line).Append('\n');
    }

    private static string NameOf(Type adapter) => string.Concat(adapter.ToString().Select(static unit => char.IsLetterOrDigit(unit) ? unit : '-'));
}
