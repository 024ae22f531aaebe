namespace ActorEtcd.Host.Server.Discovery;

/// <summary>A point-in-time view of a token in the discovery service.</summary>
/// <param name="SizeText">The unparsed cluster size; null if the size key is missing.</param>
/// <param name="Registrations">The registered members.</param>
/// <param name="Index">The index or revision of this view, for <see cref="IRegistry.WaitAsync"/>.</param>
internal sealed record RegistryState(string? SizeText, IReadOnlyList<Registration> Registrations, long Index);
