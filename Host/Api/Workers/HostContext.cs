using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorEtcd.Host.Api.Workers;

/// <summary>What the registrations, elections and locks of one host share.</summary>
internal sealed class HostContext
{
    /// <summary>Raised as soon as the host stops.</summary>
    public event Action? Stopping;

    /// <summary>Tells this run of the application from the next one at its address.</summary>
    public string Id { get; } = $"{Guid.NewGuid():N}";

    /// <summary>Not the application's provider: its tests may freeze that, but leases expire in real time.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public bool IsInTestKit { get; init; }

    /// <summary>The elections that have a worker. Of two workers in one election, only one would run.</summary>
    public HashSet<string> Elections { get; } = [];

    public static void AddTo(IServiceCollection services) => services.TryAddSingleton(static _ => new HostContext());

    public void BeginStop() => Stopping?.Invoke();
}
