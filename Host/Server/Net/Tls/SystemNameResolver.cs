using System.Net;

namespace ActorEtcd.Host.Server.Net.Tls;

/// <summary>Asks the machine's resolver.</summary>
internal sealed class SystemNameResolver : INameResolver
{
    public async Task<IReadOnlyList<IPAddress>> AddressesOfAsync(string name, CancellationToken cancellationToken)
        => await Dns.GetHostAddressesAsync(name, cancellationToken);

    public async Task<string> NameOfAsync(IPAddress address, CancellationToken cancellationToken)
        => (await Dns.GetHostEntryAsync($"{address}", cancellationToken)).HostName;
}
