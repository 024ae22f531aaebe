namespace ActorEtcd.Host.Member.Runtime;

/// <summary>A row of <see cref="SettingTable"/>: a server reads it as a flag, and an embedded node as a key.</summary>
internal abstract class Setting(string flag, long max)
{
    public string Flag { get; } = flag;

    /// <summary>The key below <c>akka.etcd</c>. By default it is the flag's name.</summary>
    public string Key { get; init; } = flag;

    /// <summary>The section of the server's help text.</summary>
    public required string Section { get; init; }

    public required string Help { get; init; }

    public required Heirs Heirs { get; init; }

    /// <summary>The smallest valid number.</summary>
    public long Min { get; init; }

    /// <summary>The largest valid number. By default it is the largest of the setting's type.</summary>
    public long Max { get; init; } = max;

    /// <summary>Whether the flag's number may have a sign, as Go's signed flags may.</summary>
    public bool IsSigned { get; init; }

    /// <summary>Whether the flag takes a number beyond the range for its nearest end, because etcd takes any.</summary>
    public bool IsLimit { get; init; }

    /// <summary>Whether the number is in bytes. Its key then takes a unit, and no value below 1.</summary>
    public bool IsSize { get; init; }

    /// <summary>Whether the flag gives its time as a number of milliseconds.</summary>
    public bool IsInMilliseconds { get; init; }

    /// <summary>Whether the time is that of a timer which cannot be turned off. Its key then refuses zero.</summary>
    public bool IsInterval { get; init; }
}

/// <summary>A setting whose value is a <c>bool</c>, an <c>int</c>, a <c>long</c> or a <c>TimeSpan</c>.</summary>
internal sealed class Setting<T>(string flag, T byDefault)
    : Setting(flag, byDefault is int ? int.MaxValue : long.MaxValue)
    where T : struct, IComparable<T>
{
    public T Default { get; } = byDefault;

    public T? ZeroMeans { get; init; }

    public T? NegativeMeans { get; init; }

    public T MeaningOf(T given) => given.CompareTo(default) switch
    {
        0 => ZeroMeans ?? given,
        < 0 => NegativeMeans ?? given,
        _ => given,
    };
}
