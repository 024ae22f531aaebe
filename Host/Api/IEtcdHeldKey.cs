using System.Text.Json.Serialization;
using ActorEtcd.Host.Api;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A held lock, or the leadership of an election. Disposing it releases it. See <see cref="EtcdHeldKey"/>.</summary>
[JsonConverter(typeof(LiveHandleConverter<IEtcdHeldKey>))]
public interface IEtcdHeldKey : IAsyncDisposable
{
    /// <inheritdoc cref="EtcdHeldKey.Key"/>
    Bytes Key { get; }

    /// <inheritdoc cref="EtcdHeldKey.FencingRevision"/>
    long FencingRevision { get; }

    /// <inheritdoc cref="EtcdHeldKey.IsHeld"/>
    bool IsHeld { get; }

    /// <inheritdoc cref="EtcdHeldKey.Lost"/>
    CancellationToken Lost { get; }

    /// <inheritdoc cref="EtcdHeldKey.ProclaimAsync"/>
    Task ProclaimAsync(Bytes value, CancellationToken cancellationToken = default);
}
