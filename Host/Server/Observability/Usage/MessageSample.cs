using System.Net;

namespace ActorEtcd.Host.Server.Observability.Usage;

/// <summary>A sampled message and the share of the rates that it stands for.</summary>
/// <param name="Key">Empty if the message names none.</param>
internal readonly record struct MessageSample(double MessagesPerSecond, double BytesPerSecond, string User, IPAddress? Address, Bytes Key);
