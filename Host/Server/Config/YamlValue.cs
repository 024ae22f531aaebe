namespace ActorEtcd.Host.Server.Config;

/// <summary>A value of a YAML file.</summary>
internal closed record YamlValue;

/// <summary>A single value, as it is written.</summary>
/// <param name="IsQuoted">Whether it is quoted, and therefore always a string.</param>
internal sealed record YamlScalar(string Text, bool IsQuoted) : YamlValue
{
    public bool IsNothing => !IsQuoted && Text is "" or "~" or "null" or "Null" or "NULL";

    /// <summary>YAML 1.1, which etcd's reader speaks, has many words for true and false; null for any other text.</summary>
    public bool? Switch => IsQuoted ? null : Text switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "on" or "On" or "ON" or "y" or "Y" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "off" or "Off" or "OFF" or "n" or "N" => false,
        _ => null,
    };

    /// <summary>The whole number that it stands for, also where it is written as 1e+06 or 10_000; null for any other text.</summary>
    public Int128? Number
        => IsQuoted ? null : YamlNumber.TryParse(Text, out var number) ? number : null;
}

internal sealed record YamlList(IReadOnlyList<YamlValue> Items) : YamlValue;

/// <summary>Names with values, in the order of the file; a name may come twice.</summary>
internal sealed record YamlFields(IReadOnlyList<YamlField> Fields) : YamlValue;
