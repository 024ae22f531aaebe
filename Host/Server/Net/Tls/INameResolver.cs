using System.Net;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>Resolves names through DNS and the hosts file. An unknown name or address throws <see cref="System.Net.Sockets.SocketException"/>.</summary>
internal interface INameResolver
{
    Task<IReadOnlyList<IPAddress>> AddressesOfAsync(string name, CancellationToken cancellationToken);

    Task<string> NameOfAsync(IPAddress address, CancellationToken cancellationToken);
}
