namespace ActorEtcd.Samples.BoxOffice;

/// <summary>Live configuration: each property follows the key of its name below <see cref="Prefix"/>.</summary>
public sealed class BoxOfficeOptions
{
    public const string Prefix = "box-office/config/";

    public int Price { get; set; } = 20;
}
