#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>The names to subscribe to for the metrics and traces of <see cref="Etcd"/>, embedded or remote.</summary>
public static class EtcdTelemetry
{
    /// <summary>The name of the <c>Meter</c>, for OpenTelemetry's <c>AddMeter</c> and for <c>dotnet-counters</c>.</summary>
    public const string MeterName = "ActorEtcd.Client";

    /// <summary>The name of the <c>ActivitySource</c>, for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string ActivitySourceName = "ActorEtcd.Client";
}
