using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>
/// What an application has read before a source could load. Unlike options, the code that read it cannot be run again.
/// The notes are thread-safe.
/// </summary>
internal sealed class DirectReads
{
    private static readonly StringComparer Names = StringComparer.OrdinalIgnoreCase;

    /// <summary>How often each was read.</summary>
    private readonly ConcurrentDictionary<string, int> _keys = new(Names);

    /// <summary>Each ends with the delimiter, except for the root, which is empty.</summary>
    private readonly ConcurrentDictionary<string, int> _sections = new(Names);

    private readonly Dictionary<string, string?> _values = new(Names);
    private readonly Dictionary<string, HashSet<string>> _children = new(Names);

    /// <summary>Null while notes are taken.</summary>
    private volatile IConfiguration? _built;

    public void AddKey(string key) => Add(_keys, key);

    /// <param name="path">Null for the root.</param>
    public void AddSection(string? path) => Add(_sections, path is null ? "" : path + ConfigurationPath.KeyDelimiter);

    /// <summary>Takes no further notes, and remembers what the reads have returned.</summary>
    public void End(IConfiguration configuration)
    {
        _built = configuration;
        foreach (var key in _keys.Keys)
        {
            _values[key] = configuration[key];
        }

        foreach (var (prefix, listings) in _sections)
        {
            var section = prefix is "" ? configuration : configuration.GetSection(prefix[..^1]);
            var children = section.GetChildren().Select(static child => child.Key).ToHashSet(Names);

            // GetRequiredSection and binders list a section too, but only to learn that it is not empty. The former
            // reads the section's own value each time, and the latter read settings below it.
            var wantsNames = listings > (prefix is "" ? 0 : _keys.GetValueOrDefault(prefix[..^1])) && !WasRead(prefix);
            if (wantsNames || children.All(child => WasEntered(prefix + child)))
            {
                _children[prefix] = children;
            }
        }
    }

    /// <summary>Forgets the reads that were repeated during a reload, because their readers follow changes.</summary>
    public void Forget(DirectReads repeated)
    {
        repeated._keys.Keys.ToList().ForEach(key => _values.Remove(key));
        repeated._sections.Keys.ToList().ForEach(prefix => _children.Remove(prefix));
    }

    /// <summary>Those of a source's settings that would have changed the result of a read.</summary>
    public string[] MissedOf(IEnumerable<string> loaded) => _built is { } configuration
        ? [.. loaded.Where(key => WasMissed(key, configuration)).Order(StringComparer.Ordinal)]
        : [];

    private bool WasMissed(string key, IConfiguration configuration) => _values.TryGetValue(key, out var read)
        ? read != configuration[key]
        : _children.Any(listed => key.StartsWith(listed.Key, StringComparison.OrdinalIgnoreCase)
            && !listed.Value.Contains(key[listed.Key.Length..].Split(ConfigurationPath.KeyDelimiter)[0]));

    private bool WasEntered(string path)
    {
        var prefix = path + ConfigurationPath.KeyDelimiter;
        return _keys.ContainsKey(path) || _sections.ContainsKey(prefix) || WasRead(prefix);
    }

    private bool WasRead(string prefix)
        => _keys.Any(read => read.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    private void Add(ConcurrentDictionary<string, int> reads, string path)
    {
        if (_built is null)
        {
            reads.AddOrUpdate(path, 1, static (_, count) => count + 1);
        }
    }
}
