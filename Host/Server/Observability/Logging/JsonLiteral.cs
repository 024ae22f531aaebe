namespace ActorEtcd.Host.Server.Observability.Logging;

/// <summary>A field of a log line that is JSON already, on one line.</summary>
internal sealed record JsonLiteral(string Text)
{
    public override string ToString() => Text;
}
