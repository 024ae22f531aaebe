using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using Xunit;

namespace ActorEtcd.Specs.Host.Client;

public sealed class RetryRuleSpec
{
    /// <summary>Every error of etcd's table, and every code with a text of the transport.</summary>
    private static readonly GrpcStatus[] Statuses =
    [
        .. EtcdErrors.All.Values, .. Enum.GetValues<StatusCode>().Select(static code => new GrpcStatus(code, "lost")),
    ];

    [Fact]
    public void Write_that_reached_a_server_is_repeated_only_after_a_refusal_that_changed_nothing()
    {
        GrpcStatus[] refusals =
        [
            EtcdErrors.NoLeader, EtcdErrors.NotSupportedForLearner, EtcdErrors.Standby, EtcdErrors.StandbyStale,
        ];

        Assert.Equivalent(
            refusals.Append(EtcdErrors.TooManyRequests), Where(static one => RetryRule.MayRepeat(one, false)), true);
        Assert.Equivalent(refusals, Where(static one => RetryRule.ShouldRepeat(one, false, true)), true);
        Assert.Empty(Where(static one => RetryRule.ShouldRepeat(one, false, hasUntriedEndpoint: false)));
    }

    [Fact]
    public void Write_that_no_server_has_processed_is_repeated_at_any_endpoint()
    {
        var unsent = new GrpcCallException(StatusCode.Unavailable, "closing") { IsUnprocessed = true };

        Assert.True(RetryRule.ShouldRepeat(unsent, isIdempotent: false, hasUntriedEndpoint: false));
    }

    [Fact]
    public void Read_of_a_command_waits_out_an_outage_but_no_stale_standby()
    {
        var waitedOut = Where(static one => RetryRule.ShouldRepeat(one, true, hasUntriedEndpoint: false));

        Assert.Equal(
            Statuses.Where(static one => one.Code == StatusCode.Unavailable && one != EtcdErrors.StandbyStale),
            waitedOut);
    }

    private static GrpcStatus[] Where(Func<GrpcCallException, bool> rule)
        => [.. Statuses.Where(status => rule(new GrpcCallException(status.Code, status.Message)))];
}
