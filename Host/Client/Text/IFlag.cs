namespace ActorEtcd.Host.Client.Text;

/// <summary>A declared flag, as far as <see cref="FlagDialect"/> needs to know it.</summary>
internal interface IFlag
{
    /// <summary>Whether the bare flag means true. Any other flag takes the next word as its value.</summary>
    bool IsSwitch { get; }

    /// <summary>The single-letter shorthand, or '\0' for none.</summary>
    char Short => '\0';

    bool IsNamed(string name);
}
