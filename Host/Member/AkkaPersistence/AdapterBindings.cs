using ActorEtcd.Host.Member.Runtime;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Journal;

namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>Keeps the event adapters of earlier calls. In HOCON, a later list for a type of event replaces the earlier one.</summary>
internal static class AdapterBindings
{
    public const string Section = "event-adapter-bindings";

    /// <summary>Runs <paramref name="configure"/>, and joins the bindings that it adds with those that the journal had.</summary>
    /// <exception cref="ConfigurationException">Akka cannot combine the adapters of a type.</exception>
    public static void Merge(AkkaConfigurationBuilder builder, string journal, Action configure)
    {
        var before = Read(builder, journal);
        configure();
        var after = Read(builder, journal);
        foreach (var bindings in before.Concat(after).GroupBy(static binding => binding.Event))
        {
            var adapters = bindings.DistinctBy(static binding => binding.Adapter).ToArray();
            var known = before.Where(binding => binding.Event == bindings.Key).DistinctBy(static binding => binding.Adapter).Count();
            if (known == 0 || (adapters.Length == known && bindings.All(binding => before.Contains(binding) && after.Contains(binding))))
            {
                continue;
            }

            // Akka drops the write side of a two-way adapter that it combines with another one.
            var writers = adapters.Where(static binding => binding.Adapter.IsAssignableTo(typeof(IWriteEventAdapter))).ToArray();
            if (writers.Length > 1 || (adapters.Length > 1 && writers.Any(static binding => binding.Adapter.IsAssignableTo(typeof(IReadEventAdapter)))))
            {
                throw new ConfigurationException(
                    $"{journal}: {string.Join(" and ", adapters.Select(static binding => binding.Adapter))} are bound to {bindings.Key}, but Akka combines "
                    + "only one write-only adapter with read-only ones; remove a binding, or join the adapters in one class");
            }

            // A type has several spellings, and Akka uses the list of only one.
            var lists = bindings.Select(static binding => binding.Key).Distinct()
                .Select(key => $"{MemberHocon.Quote(key)} = [{string.Join(", ", adapters.Select(static binding => MemberHocon.Quote(binding.Name)))}]");
            builder.AddHocon($"{journal}.{Section} {{\n{string.Join('\n', lists)}\n}}", HoconAddMode.Prepend);
        }
    }

    // Akka itself reports names that do not resolve.
    private static Binding[] Read(AkkaConfigurationBuilder builder, string journal)
    {
        var config = builder.Configuration.GetOrElse(ConfigurationFactory.Empty);
        var adapters = (config.GetConfig($"{journal}.event-adapters")?.AsEnumerable() ?? []).ToDictionary(static pair => pair.Key, static pair => pair.Value.GetString());
        return
        [
            .. from pair in config.GetConfig($"{journal}.{Section}")?.AsEnumerable() ?? []
               from name in pair.Value.GetString() is { } single ? [single] : pair.Value.GetStringList()
               let bound = Type.GetType(pair.Key)
               let adapter = Type.GetType(adapters.GetValueOrDefault(name) ?? string.Empty)
               where bound is not null && adapter is not null
               select new Binding(pair.Key, bound, name, adapter),
        ];
    }

    private sealed record Binding(string Key, Type Event, string Name, Type Adapter);
}
