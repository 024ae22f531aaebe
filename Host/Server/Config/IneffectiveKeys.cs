using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorEtcd.Host.Server.Config;

/// <summary>Finds the keys of <c>--hocon-file</c> that a server never reads. Akka's sections are not checked.</summary>
internal static class IneffectiveKeys
{
    // Substitutions can form cycles.
    private const int DepthMax = 7;
    private const string Unknown = "it is unknown; compare it with the files in hocon/.";

    public static IEnumerable<string> WarningsFor(string hocon)
    {
        Akka.Configuration.Config[] defaults =
        [
            EtcdConfig.Default(), PersistenceConfig.Default(), ConfigurationFactory.Default(),
            Akka.Persistence.Persistence.DefaultConfig(),
        ];
        var known = defaults.SelectMany(static config => KeysOf(config.Root, []))
            .SelectMany(static key => key.Select((_, last) => string.Join('.', key[..(last + 1)])))
            .ToHashSet();
        foreach (var key in KeysOf(ConfigurationFactory.ParseString(hocon).Root, []))
        {
            if (ReasonOf(key, known) is { } reason && !IsReferenced(key, hocon))
            {
                yield return $"--hocon-file sets {string.Join('.', key)}, which has no effect in a server: {reason}";
            }
        }
    }

    /// <summary>The protective flags that keys ask for, as they would in an embedded node.</summary>
    public static IEnumerable<(string Key, FlagDefinition Flag)> ProtectionsIn(string hocon)
    {
        var root = ConfigurationFactory.ParseString(hocon).Root;
        foreach (var key in KeysOf(root, []).Where(key => !IsReferenced(key, hocon)))
        {
            var name = key switch
            {
                ["akka", "etcd", "security" or "server", .. var rest] => rest,
                ["akka", "etcd", .. var rest] => rest,
                _ => key,
            };
            if (FlagOf(name) is { IsProtective: true } flag)
            {
                var value = key.Aggregate(root, static (section, part) => section.GetObject().GetKey(part));
                var text = value.IsString()
                    ? value.GetString() ?? string.Empty
                    : string.Join(',', value.GetArray().Select(static item => item.GetString()));
                var isOff = flag.Kind == FlagKind.Switch && HoconSwitch.Parse(text) == false;
                if (!isOff && flag.IsProtectedBy(text))
                {
                    yield return (string.Join('.', key), flag);
                }
            }
        }
    }

    private static string? ReasonOf(string[] key, HashSet<string> known)
    {
        string? UnlessKnown(params string[] path) => known.Contains(string.Join('.', path)) ? null : Unknown;
        return key switch
        {
            ["akka", "etcd", "dispatcher" or "consensus-dispatcher" or "blocking-io-dispatcher", ..] => null,
            ["akka", "etcd", "raft", "catch-up-entries"] => FlagFor(key[2..]),
            ["akka", "etcd", "raft" or "request-batcher" or "apply" or "store", ..] => UnlessKnown(key),
            ["akka", "etcd", "security" or "server", .. var name] => FlagFor(name) ?? Unknown,
            ["akka", "etcd", .. var name] => FlagFor(name) ?? UnlessKnown(key) ?? "only embedded nodes read it.",
            ["akka", "remote", "etcd", ..] => UnlessKnown(key),
            ["akka", "persistence", var kind, "etcd-wal" or "etcd-snap", var name, ..]
                when !known.Contains($"akka.persistence.{kind}-plugin-fallback.{name}") => UnlessKnown(key[..5]),
            ["akka", "cluster", ..] => null,
            ["akka", _, ..] => UnlessKnown(key[..2]),
            _ => FlagFor(key) ?? Unknown,
        };
    }

    private static string? FlagFor(string[] key) => FlagOf(key) is { } meant ? $"use the flag --{meant.Name}." : null;

    private static FlagDefinition? FlagOf(string[] key)
    {
        var name = string.Join('-', key);
        return ServerFlags.All.FirstOrDefault(IsMeant);

        bool IsMeant(FlagDefinition flag) => flag.Name == name || flag.Keys.Any(own => own.Replace('.', '-') == name);
    }

    // The operator's own sections may hold substituted values, or a dispatcher that another key names.
    private static bool IsReferenced(string[] key, string hocon)
        => key[0] != "akka" && Regex.IsMatch(hocon, $@"(\$\{{\??|[=:]\s*""?){Regex.Escape(key[0])}(?![\w-])");

    private static IEnumerable<string[]> KeysOf(HoconValue? value, string[] path)
    {
        if (path.Length < DepthMax && value?.GetObject() is { } section)
        {
            return section.Items.SelectMany(item => KeysOf(item.Value, [.. path, item.Key]));
        }

        return path.Length == 0 ? [] : [path];
    }
}
