using System.Collections.Immutable;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>A value for each row of <see cref="SettingTable"/>.</summary>
internal sealed record SettingValues
{
    public static readonly SettingValues Default = new(ImmutableDictionary<Setting, object>.Empty);

    // It holds no default, so equal values have equal entries.
    private readonly ImmutableDictionary<Setting, object> _changed;

    private SettingValues(ImmutableDictionary<Setting, object> changed) => _changed = changed;

    public T Get<T>(Setting<T> setting)
        where T : struct, IComparable<T>
        => _changed.TryGetValue(setting, out var value) ? (T)value : setting.MeaningOf(setting.Default);

    /// <summary>Stores what the value means, so that a zero has one meaning wherever it was set.</summary>
    public SettingValues With<T>(Setting<T> setting, T given)
        where T : struct, IComparable<T>
    {
        var value = setting.MeaningOf(given);
        return new(value.Equals(Default.Get(setting)) ? _changed.Remove(setting) : _changed.SetItem(setting, value));
    }

    public bool Equals(SettingValues? other)
        => other is not null && other._changed.Count == _changed.Count && _changed.All(other._changed.Contains);

    public override int GetHashCode() => _changed.Count;

    /// <summary>The values that differ from their defaults.</summary>
    public override string ToString()
        => string.Join(' ', SettingTable.All.Where(_changed.ContainsKey).Select(row => $"{row.Flag}={_changed[row]}"));
}
