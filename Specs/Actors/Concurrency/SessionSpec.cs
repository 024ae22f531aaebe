using System.Threading.Channels;
using ActorEtcd.Concurrency;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Actors.Concurrency;

/// <summary>A session with a TTL of 30 seconds in virtual time, over a store whose responses the spec controls.</summary>
public sealed class SessionSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedStore _store = new();
    private readonly TaskCompletionSource _renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Session_without_renewals_ends_a_margin_before_its_ttl_has_passed_since_the_grant_was_sent()
    {
        _store.Granting = () => Advance(2);
        await using var session = await OpenAsync();
        var lost = session.Lost;

        Advance(24.9);
        Assert.True(session.IsActive);
        Advance(0.1);

        await session.WhenEndedAsync().WaitAsync(Timeout);
        Assert.True(lost.IsCancellationRequested);
        Assert.Equal((SessionState.TimedOut, 3), (session.State, session.UntilExpiry.TotalSeconds));
    }

    [Theory]
    [InlineData(30, 19)]
    [InlineData(25, 14)]
    [InlineData(5, 9)]
    public async Task Deadline_counts_the_reported_ttl_from_when_the_renewal_was_sent(long ttl, double untilDeadline)
    {
        await using var session = await OpenAsync();
        Advance(10);
        var renewal = await _store.NextRenewalAsync();
        Advance(8);

        renewal.SetResult(ttl);

        await _renewed.Task.WaitAsync(Timeout);
        Assert.Equal(untilDeadline, session.UntilDeadline.TotalSeconds);
    }

    [Fact]
    public async Task Response_after_the_deadline_does_not_revive_a_paused_session()
    {
        var clock = new SkewedClock();
        var options = new SessionOptions(clock) { RenewalInterval = TimeSpan.FromMilliseconds(1) };
        await using var session = await Session.OpenAsync(_store, TimeSpan.FromMinutes(100), options, CancellationToken.None);
        var failing = await _store.NextRenewalAsync();
        clock.Jump(TimeSpan.FromMinutes(80));
        failing.SetException(new TimeoutException());
        var late = await _store.NextRenewalAsync();
        clock.Jump(TimeSpan.FromMinutes(11));

        late.SetResult(6000);

        await session.WhenEndedAsync().WaitAsync(Timeout);
        Assert.Equal(SessionState.TimedOut, session.State);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(30, false)]
    public async Task Renewal_that_finds_the_lease_or_the_key_gone_ends_the_session(long ttl, bool hasKey)
    {
        await using var session = await OpenAsync();
        session.Require(_ => Task.FromResult(hasKey));
        Advance(10);

        (await _store.NextRenewalAsync()).SetResult(ttl);

        await session.WhenEndedAsync().WaitAsync(Timeout);
        Assert.Equal(SessionState.Revoked, session.State);
    }

    [Fact]
    public async Task Slow_grant_is_renewed_before_the_session_starts()
    {
        _store.Granting = () => Advance(40);
        var opening = OpenAsync();

        (await _store.NextRenewalAsync()).SetResult(30);

        await using var session = await opening;
        Assert.Equal(27, session.UntilDeadline.TotalSeconds);
    }

    [Fact]
    public async Task Disposal_notifies_the_owner_before_it_revokes_even_if_a_callback_throws()
    {
        var session = await OpenAsync();
        var order = new List<string>();
        session.Lost.Register(() => order.Add("lost"));
        session.Lost.Register(() => throw new InvalidOperationException());
        _store.Revoking = () => order.Add("revoked");

        await session.DisposeAsync();

        Assert.Equal(["lost", "revoked"], order);
    }

    private void Advance(double seconds) => _time.Advance(TimeSpan.FromSeconds(seconds));

    private Task<Session> OpenAsync() => Session.OpenAsync(
        _store, TimeSpan.FromSeconds(30), new SessionOptions(_time) { Renewed = _ => _renewed.TrySetResult() }, CancellationToken.None);

    private sealed class ScriptedStore : ILeaseStore
    {
        private readonly Channel<TaskCompletionSource<long>> _renewals = Channel.CreateUnbounded<TaskCompletionSource<long>>();

        public Action? Granting { get; set; }

        public Action? Revoking { get; set; }

        public Task<TaskCompletionSource<long>> NextRenewalAsync() => _renewals.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

        public Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
        {
            Granting?.Invoke();
            return Task.FromResult(new LeaseGrantResult(1, new LeaseId(7), ttlSeconds));
        }

        public Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
        {
            var response = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            _renewals.Writer.TryWrite(response);
            return response.Task.WaitAsync(cancellationToken);
        }

        public Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
        {
            Revoking?.Invoke();
            return Task.CompletedTask;
        }
    }
}
