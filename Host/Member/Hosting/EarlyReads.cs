using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>The settings and sections that an application has asked for before their source had loaded.</summary>
internal sealed class EarlyReads
{
    private readonly ConcurrentDictionary<string, bool> _keys = new(StringComparer.OrdinalIgnoreCase);
    private readonly ConcurrentDictionary<string, bool> _sections = new(StringComparer.OrdinalIgnoreCase);

    public void AddKey(string key) => _keys[key] = true;

    /// <param name="path">Null for the root.</param>
    public void AddSection(string? path) => _sections[path is null ? "" : path + ConfigurationPath.KeyDelimiter] = true;

    public bool Includes(string key) => _keys.ContainsKey(key)
        || _sections.Keys.Any(section => key.StartsWith(section, StringComparison.OrdinalIgnoreCase));
}
