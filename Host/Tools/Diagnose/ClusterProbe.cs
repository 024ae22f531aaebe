using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>Asks the given endpoints at once, and each further member as soon as one of them lists it.</summary>
internal sealed class ClusterProbe
{
    private readonly Lock _gate = new();
    private readonly List<(EndpointProbe Probe, Task Run)> _advertised = [];
    private readonly ClusterClientOptions _options;
    private readonly CancellationToken _deadline;
    private readonly EndpointProbe[] _given;
    private readonly Dictionary<EndpointProbe, Task<(string? Token, string? Error)>> _logins = [];
    private readonly Task<string?> _token;
    private string? _loginError;

    private ClusterProbe(ClusterClientOptions options, CancellationToken deadline)
    {
        (_options, _deadline) = (options, deadline);
        _given = [.. options.Endpoints.Select(endpoint => new EndpointProbe(endpoint, options, deadline))];
        _token = options.User is null ? Task.FromResult(options.Token) : LogInAsync();
    }

    public static async Task<ClusterReport> RunAsync(ClusterClientOptions options, TimeSpan limit)
    {
        using var deadline = new CancellationTokenSource(limit);
        return await new ClusterProbe(options, deadline.Token).AskAsync();
    }

    private async Task<ClusterReport> AskAsync()
    {
        await Task.WhenAll(_given.Select(AskGivenAsync));
        await Task.WhenAll(_advertised.Select(static other => other.Run).Append(_token));
        EndpointProbe[] advertised = [.. _advertised.Select(static other => other.Probe)];
        foreach (var probe in _given.Concat(advertised))
        {
            probe.Close();
        }

        if (_loginError is not null)
        {
            _options.Warn($"warning: cannot log in, so only what needs no user is shown: {_loginError}");
        }

        var report = new MemberRoster(_given, advertised).ToReport(DateTimeOffset.UtcNow, _options.Warn);
        var certificate = _options.Tls?.Certificate;
        return report with
        {
            IsCallerAnonymous = await _token is null && certificate is null,
            CallerExpiry = certificate is null ? null : new DateTimeOffset(certificate.NotAfter),
        };
    }

    /// <summary>One token serves for all members, and a sick one cannot log anybody in.</summary>
    private async Task<string?> LogInAsync()
    {
        Array.ForEach(_given, probe => _logins.Add(probe, probe.LogInAsync()));
        List<string?> errors = [];
        await foreach (var attempt in Task.WhenEach(_logins.Values))
        {
            var (token, error) = await attempt;
            if (token is not null)
            {
                return token;
            }

            errors.Add(error);
        }

        // A refusal comes before a timeout, and says more.
        _loginError = errors.Contains(null) ? null : errors[0];
        return null;
    }

    // That auth is off holds only for the endpoint that says so, which may belong to another cluster.
    private async Task<string?> TokenForAsync(EndpointProbe probe)
        => _logins.TryGetValue(probe, out var own) && await Task.WhenAny(own, _token) == own
            && await own is (var token, null)
                ? token
                : await _token;

    private Task AskGivenAsync(EndpointProbe probe)
    {
        var token = TokenForAsync(probe);
        return probe.RunAsync(token, list => AskOthers(list, token));
    }

    private bool HasTls(ClientEndpoint endpoint) => endpoint.IsSecure ?? _options.Tls is { IsDefault: true };

    private void AskOthers(MemberListResponse list, Task<string?> token)
    {
        // The token must not travel in clear text unless the caller has chosen that.
        var needsTls = _options.Endpoints.Any(HasTls);
        lock (_gate)
        {
            var unidentified = list.Members.Where(member => !_given.Any(probe => probe.Id == member.ID));
            foreach (var endpoint in unidentified.SelectMany(static member => member.ClientURLs)
                .Select(ClientEndpoint.Parse).Where(endpoint => !needsTls || HasTls(endpoint)))
            {
                var asked = _given.Concat(_advertised.Select(static other => other.Probe));
                if (!asked.Any(probe => probe.Endpoint.Address.Equals(endpoint.Address)))
                {
                    var probe = new EndpointProbe(endpoint, _options, _deadline);
                    _advertised.Add((probe, probe.RunAsync(token, listed: static _ => { })));
                }
            }
        }
    }
}
