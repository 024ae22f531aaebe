using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby.Promotion;

/// <summary>A promotion is a stream, so its client can lose the root role between its messages.</summary>
public sealed class PromotionAccessSpec
{
    private static readonly PromoteRequest Request = new() { ClientsCutOff = true, StepTimeoutMilliseconds = 60_000, StopTimeoutMilliseconds = 60_000 };

    [Fact]
    public async Task Promotion_whose_request_or_confirmation_arrives_after_auth_was_enabled_is_refused()
    {
        using var dir = new TempDir();
        await using var source = new ActorEtcdProcess(MemberSettings.Alone(dir.Path, "source") with { ExtraArguments = [GuardedServer.CheapHashes] });
        await source.StartAndWaitAsync();
        string password = Path.Combine(dir.Path, "password");
        await File.WriteAllTextAsync(password, "root");
        await using var standby = StandbyChecks.StandbyOf(dir, source.Endpoint, "--standby-user=root", $"--standby-password-file={password}");
        await standby.StartAndWaitAsync();
        await new StandbyCtl(standby.Endpoint).UntilHealthyAsync();
        await using var channel = await standby.ConnectAsync();
        await using var silent = channel.Duplex(StandbyMethods.Promote);
        await using var unconfirmed = channel.Duplex(StandbyMethods.Promote);
        await unconfirmed.WriteAsync(Request);
        await ReadUntilAsync(unconfirmed, PromoteEvent.Types.Kind.Confirm);

        await using var atSource = await source.ConnectAsync();
        await GuardedServer.EnableAsync(atSource);
        await standby.AssertRefusedAsync("etcdserver: user name is empty", static async anonymous =>
        {
            await anonymous.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = StandbyChecks.Text("k") });
            throw new InvalidOperationException("the standby has not copied the users yet");
        });
        await silent.WriteAsync(Request);
        await unconfirmed.WriteAsync(new PromoteRequest());

        var late = await Assert.ThrowsAsync<GrpcCallException>(() => ReadUntilAsync(silent, PromoteEvent.Types.Kind.Confirm));
        var lateConfirmation = await Assert.ThrowsAsync<GrpcCallException>(() => ReadUntilAsync(unconfirmed, PromoteEvent.Types.Kind.StopSource));
        Assert.Equal("etcdserver: user name is empty", late.Detail);
        Assert.Contains("no longer root", lateConfirmation.Detail, StringComparison.Ordinal);
        atSource.DefaultMetadata = await GuardedServer.LoginAsync(atSource, "root", "root");
        Assert.Empty((await atSource.UntilDoneAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms);
    }

    [Fact]
    public async Task Dry_run_is_not_recorded_as_a_promotion()
    {
        using var dir = new TempDir();
        await using var source = new ActorEtcdProcess(MemberSettings.Alone(dir.Path, "source"));
        await source.StartAndWaitAsync();
        await using var standby = StandbyChecks.StandbyOf(dir, source.Endpoint);
        await standby.StartAndWaitAsync();
        await new StandbyCtl(standby.Endpoint).UntilPromotedAsync("--dry-run");

        await standby.UntilLoggedAsync("Standby.Promote");
        Assert.Contains("\"dry_run\":true,\"force\":false", standby.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("applied an administrative request", standby.Log, StringComparison.Ordinal);
    }

    private static async Task ReadUntilAsync(EtcdStream<PromoteRequest, PromoteEvent> call, PromoteEvent.Types.Kind kind)
    {
        PromoteEvent next;
        do
        {
            next = await call.ReadAsync().WaitAsync(StandbyCtl.Within);
        }
        while (next.Kind != kind);
    }
}
