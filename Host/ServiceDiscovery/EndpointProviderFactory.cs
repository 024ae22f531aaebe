using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.ServiceDiscovery;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Serves the resolver's queries from the directory.</summary>
internal sealed class EndpointProviderFactory(ServiceDirectory directory, ServiceDiscoveryOptions options)
    : IServiceEndpointProviderFactory
{
    public bool TryCreateProvider(
        ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        var isNamed = !string.IsNullOrEmpty(query.EndpointName);
        var takesAnyScheme = options.AllowAllSchemes && query.IncludedSchemes.Count == 0;
        var schemes = options.ApplyAllowedSchemes(query.IncludedSchemes).Select(static one => one.ToLowerInvariant());
        provider = new Provider(
            directory,
            isNamed ? $"_{query.EndpointName}.{query.ServiceName}" : query.ServiceName,
            takesAnyScheme ? null : [.. schemes]);
        return true;
    }

    /// <param name="schemes">The acceptable schemes, the preferred one first; null for all alike.</param>
    private sealed class Provider(ServiceDirectory directory, string name, string[]? schemes) : IServiceEndpointProvider
    {
        public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
        {
            if (endpoints.Endpoints.Count > 0)
            {
                return;
            }

            var (addresses, changed) = await directory.FindAsync(name, IsUsable, cancellationToken)
                .ConfigureAwait(false);
            endpoints.AddChangeToken(changed);
            var chosen = schemes?.FirstOrDefault(scheme => addresses.Any(address => address.Scheme == scheme))
                ?? schemes?.FirstOrDefault();
            var urls =
                from address in addresses
                let scheme = address.Scheme ?? chosen
                where chosen is null || scheme == chosen
                select scheme is null ? address.Address : $"{scheme}://{address.Address}";
            foreach (var url in urls.Distinct())
            {
                if (ServiceEndpoint.TryParse(url, out var endpoint))
                {
                    endpoint.Features.Set<IServiceEndpointProvider>(this);
                    endpoints.Endpoints.Add(endpoint);
                }
            }
        }

        public ValueTask DisposeAsync() => default;

        public override string ToString() => "etcd";

        private bool IsUsable(EndpointRecord address)
            => schemes is null || schemes.Any(scheme => scheme == (address.Scheme ?? scheme));
    }
}
