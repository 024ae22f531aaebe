using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>The settings and sections that options have asked for before their source had loaded.</summary>
internal sealed class EarlyReads
{
    private readonly ConcurrentDictionary<(string Path, bool IsSection, Action? Renew), bool> _reads = [];

    /// <summary>Renews the options that this thread is creating, if any.</summary>
    [field: ThreadStatic]
    public static Action? Reader { get; set; }

    public void AddKey(string key) => _reads[(key, false, Reader)] = true;

    /// <param name="path">Null for the root.</param>
    public void AddSection(string? path)
        => _reads[(path is null ? "" : path + ConfigurationPath.KeyDelimiter, true, Reader)] = true;

    /// <summary>Renews the options that were created without any of these settings.</summary>
    /// <returns>Those of the settings that were read.</returns>
    public string[] Settle(ICollection<string> loaded)
    {
        SortedSet<string> missed = new(StringComparer.Ordinal);
        foreach (var (path, isSection, renew) in _reads.Keys)
        {
            foreach (var key in loaded.Where(key => key.StartsWith(path, StringComparison.OrdinalIgnoreCase)
                && (isSection || key.Length == path.Length)))
            {
                missed.Add(key);
                renew?.Invoke();
            }
        }

        return [.. missed];
    }
}
