using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Client.Dialing;

public sealed class AddressRaceSpec
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Channel<Attempt> _attempts = Channel.CreateUnbounded<Attempt>();

    [Fact]
    public async Task Silent_address_is_joined_by_the_next_and_its_late_connection_is_closed()
    {
        var race = Start(CancellationToken.None, "127.0.0.1", "127.0.0.2", "127.0.0.3");
        var silent = await NextAsync();
        Assert.Equal(0, _attempts.Reader.Count);

        _time.Advance(AddressRace.AttemptDelay);
        using var connection = new MemoryStream();
        (await NextAsync()).Result.SetResult(connection);

        Assert.Same(connection, await race);
        Assert.True(silent.Token.IsCancellationRequested);
        using var late = new MemoryStream();
        silent.Result.SetResult(late);
        await Poll.UntilAsync("the late connection to close", WaitTimeout, () => Task.FromResult(!late.CanRead));
        Assert.True(connection.CanRead);
        Assert.Equal(0, _attempts.Reader.Count);
    }

    [Fact]
    public async Task Slow_address_still_wins_after_the_others_have_failed()
    {
        var race = Start(CancellationToken.None, "127.0.0.1", "127.0.0.2");
        var slow = await NextAsync();
        _time.Advance(AddressRace.AttemptDelay);
        (await NextAsync()).Result.SetException(new SocketException((int)SocketError.ConnectionRefused));

        using var connection = new MemoryStream();
        slow.Result.SetResult(connection);

        Assert.Same(connection, await race);
    }

    [Fact]
    public async Task Addresses_that_refuse_are_tried_without_delay_in_alternating_families()
    {
        var race = Start(CancellationToken.None, "::1", "::2", "127.0.0.1", "127.0.0.2", "127.0.0.3");

        foreach (var expected in (string[])["::1", "127.0.0.1", "::2", "127.0.0.2", "127.0.0.3"])
        {
            var attempt = await NextAsync();
            Assert.Equal(IPAddress.Parse(expected), attempt.Address);
            attempt.Result.SetException(new SocketException((int)SocketError.ConnectionRefused));
        }

        await Assert.ThrowsAsync<SocketException>(() => race);
    }

    [Theory]
    [InlineData("::1", SocketError.AddressNotAvailable, SocketError.ConnectionRefused)]
    [InlineData("::1", SocketError.NetworkUnreachable, SocketError.ConnectionRefused)]
    [InlineData("127.0.0.2", SocketError.AddressNotAvailable, SocketError.AddressNotAvailable)]
    public async Task Last_failure_is_reported_unless_it_is_a_lack_of_IPv6(
        string last, SocketError error, SocketError reported)
    {
        var race = Start(CancellationToken.None, "127.0.0.1", last);
        (await NextAsync()).Result.SetException(new SocketException((int)SocketError.ConnectionRefused));
        (await NextAsync()).Result.SetException(new SocketException((int)error));

        Assert.Equal(reported, (await Assert.ThrowsAsync<SocketException>(() => race)).SocketErrorCode);
    }

    [Fact]
    public async Task Cancellation_ends_the_race_and_its_attempts()
    {
        using var stop = new CancellationTokenSource();
        var race = Start(stop.Token, "127.0.0.1", "127.0.0.2");
        var attempt = await NextAsync();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race);
        Assert.True(attempt.Token.IsCancellationRequested);
        Assert.Equal(0, _attempts.Reader.Count);
    }

    private Task<MemoryStream> Start(CancellationToken cancellation, params string[] addresses)
    {
        return AddressRace.RunAsync(addresses.Select(IPAddress.Parse), Connect, _time, cancellation)
            .WaitAsync(WaitTimeout, CancellationToken.None);

        Task<MemoryStream> Connect(IPAddress address, CancellationToken token)
        {
            var attempt = new Attempt(address, new(), token);
            _attempts.Writer.TryWrite(attempt);
            return attempt.Result.Task;
        }
    }

    private Task<Attempt> NextAsync() => _attempts.Reader.ReadAsync().AsTask().WaitAsync(WaitTimeout);

    private sealed record Attempt(IPAddress Address, TaskCompletionSource<MemoryStream> Result, CancellationToken Token);
}
