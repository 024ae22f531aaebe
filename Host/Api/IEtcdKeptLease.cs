using System.Text.Json.Serialization;
using ActorEtcd.Host.Api;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>A lease that is renewed in the background. Disposing it revokes it. See <see cref="EtcdKeptLease"/>.</summary>
[JsonConverter(typeof(LiveHandleConverter<IEtcdKeptLease>))]
public interface IEtcdKeptLease : IAsyncDisposable
{
    /// <inheritdoc cref="EtcdKeptLease.Id"/>
    LeaseId Id { get; }

    /// <inheritdoc cref="EtcdKeptLease.Lost"/>
    CancellationToken Lost { get; }
}
