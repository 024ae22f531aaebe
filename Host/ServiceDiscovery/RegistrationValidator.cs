using System.Net;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Workers;
using Microsoft.Extensions.Options;

namespace ActorEtcd.Host.ServiceDiscovery;

/// <summary>Checks the options of one registration when the host starts.</summary>
internal sealed class RegistrationValidator(string service) : IValidateOptions<EtcdRegistrationOptions>
{
    public ValidateOptionsResult Validate(string? name, EtcdRegistrationOptions options)
        => name == service && ProblemOf(options) is { } problem
            ? ValidateOptionsResult.Fail($"the service '{service}': {nameof(EtcdRegistrationOptions)}.{problem}")
            : ValidateOptionsResult.Success;

    // Configuration binds "1" as one day, during which no health check would be followed.
    private static string? ProblemOf(EtcdRegistrationOptions options) => options switch
    {
        { Prefix: null } => "Prefix must not be null",
        _ when !TimeToLiveOption.IsValid(options.TimeToLive) => TimeToLiveOption.Rule,
        { CheckInterval.TotalDays: <= 0 or >= 1 } => "CheckInterval must be above zero and below a day, as in 00:00:05",
        { DrainDelay.TotalDays: < 0 or >= 1 } => "DrainDelay must be zero or more and below a day, as in 00:00:03",
        { Host: not null, Subnet: not null } => "Host and Subnet are both set; set only one",
        { Host: { } host } when AdvertisedAddresses.ParseHost(host) is null
            => $"Host is '{host}'; use a name or an IP address that callers can reach, without a port",
        { Subnet: { } subnet } when !IPNetwork.TryParse(subnet, out _)
            => $"Subnet is '{subnet}'; use the form 10.0.0.0/16",
        _ => options.Urls.Where(static url => url is null || AdvertisedAddresses.ParseUrl(url) is null)
            .Select(static url => $"Urls has '{url}'; use the form http://host:port").FirstOrDefault(),
    };
}
