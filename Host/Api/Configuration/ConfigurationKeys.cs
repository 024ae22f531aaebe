using System.Text;
using System.Text.Unicode;
using ActorEtcd.Client;

namespace ActorEtcd.Host.Api.Configuration;

/// <summary>A copy of the keys below a prefix, and the settings that they stand for.</summary>
internal sealed class ConfigurationKeys(string prefix) : IConfigurationContent
{
    private readonly int _prefixLength = Encoding.UTF8.GetByteCount(prefix);
    private readonly Dictionary<Bytes, EtcdEntry> _entries = [];

    public EtcdRange Range => EtcdRange.Prefix(prefix);

    public void Apply(EtcdUpdate update)
    {
        if (update.IsListing)
        {
            _entries.Clear();
        }

        foreach (var change in update.Events)
        {
            if (change.IsDelete)
            {
                _entries.Remove(change.Key);
            }
            else
            {
                _entries[change.Key] = change.Entry;
            }
        }
    }

    public Dictionary<string, string?> ToSettings(List<(Bytes Key, string Reason)> ignored)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

        // The order depends only on the store's content, so that all instances choose the same one of two colliding keys.
        foreach (var entry in _entries.Values.OrderByDescending(static entry => entry.ModRevision).ThenBy(static entry => entry.Key))
        {
            var name = entry.Key.Span[_prefixLength..];
            var reason = name.IsEmpty ? "it has no name below the prefix"
                : !Utf8.IsValid(name) || !Utf8.IsValid(entry.Value.Span) ? "its name or value is not UTF-8"
                : !settings.TryAdd(Encoding.UTF8.GetString(name).Replace('/', ':'), entry.Value.ToString()) ? "a newer key names the same setting"
                : null;
            if (reason is not null)
            {
                ignored.Add((entry.Key, reason));
            }
        }

        return settings;
    }
}
