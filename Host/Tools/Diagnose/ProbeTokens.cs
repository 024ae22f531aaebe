using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;

namespace ActorEtcd.Host.Tools.Diagnose;

/// <summary>
/// Decides which token an endpoint gets, so that a token stays in its cluster. Each given endpoint makes its own login.
/// Other members borrow the token of a given endpoint that lists them, and never get the password.
/// </summary>
internal sealed class ProbeTokens
{
    private readonly EndpointProbe[] _given;
    private readonly Dictionary<EndpointProbe, Task<string?>> _own;
    private readonly bool _isAnonymous;

    /// <param name="patience">How long a silent endpoint may delay the token of those after it.</param>
    public ProbeTokens(EndpointProbe[] given, ClusterClientOptions options, TimeSpan patience)
    {
        (_given, _isAnonymous) = (given, options is { User: null, Token: null });
        _own = given.ToDictionary(
            static probe => probe,
            probe => options.User is not null ? LogInAsync(probe)
                : options.Token is { } token ? OnlyInFirstClusterAsync(probe, token, patience)
                : Task.FromResult<string?>(null));
    }

    public async Task<string?> OfGivenAsync(EndpointProbe probe)
        => await _own[probe] ?? (MustBorrow(probe) ? await BorrowAsync(probe) : null);

    /// <returns>Null unless a given endpoint lists the member that responds there.</returns>
    public async Task<string?> BorrowAsync(EndpointProbe probe)
    {
        if (_isAnonymous)
        {
            return null;
        }

        // An advertised localhost may lead to another cluster. A port without metrics cannot show that.
        await probe.Sampled;
        var (report, id) = (probe.Report, probe.Report.Id);
        await foreach (var listing in Task.WhenEach(_given.Select(AfterListAsync)))
        {
            var lender = await listing;
            if (lender.Report.List?.Members.Any(one => id == 0 ? report.IsAdvertisedBy(one) : one.ID == id) == true)
            {
                return await _own[lender];
            }
        }

        return null;
    }

    private static bool MustBorrow(EndpointProbe probe)
        => probe.Report.LoginError == EtcdErrors.NotSupportedForLearner.Message;

    // etcd cannot log anybody in without a leader, but most of its releases list the members for everybody.
    private static async Task<string?> LogInAsync(EndpointProbe probe)
    {
        var login = probe.LogInAsync();
        await Task.WhenAny(login, probe.Sampled);
        var isHopeless = probe.Report.Metrics is { Release: null } etcd && etcd.Value("etcd_server_has_leader") == 0;
        return isHopeless && !login.IsCompleted ? null : await login;
    }

    private async Task<EndpointProbe> AfterListAsync(EndpointProbe probe)
    {
        await _own[probe];
        await (MustBorrow(probe) ? Task.CompletedTask : probe.Listed);
        return probe;
    }

    /// <summary>A token that the caller brings is meant for the cluster of the first endpoint that responds.</summary>
    private async Task<string?> OnlyInFirstClusterAsync(EndpointProbe probe, string token, TimeSpan patience)
    {
        var impatient = Task.Delay(patience);
        foreach (var earlier in _given.TakeWhile(other => other != probe))
        {
            await Task.WhenAny(earlier.Sampled, impatient);
            if (earlier.Report.Metrics is not null)
            {
                await probe.Sampled;
                return probe.Report.Metrics is null || probe.Report.SharesClusterWith(earlier.Report) ? token : null;
            }
        }

        return token;
    }
}
