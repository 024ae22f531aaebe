using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>How a start finds the evidence of an earlier cluster, on real files and sockets.</summary>
public sealed class FirstHistorySpec : IDisposable
{
    /// <summary>Only advertised. The member listens on loopback.</summary>
    private const string RemoteUrl = "http://192.0.2.1:2380";

    private readonly StartRig _rig = new();
    private readonly IPEndPoint _port = new(IPAddress.Loopback, FreePorts.Next());

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task Founder_that_a_member_dials_refuses_and_gives_the_caller_no_refusal()
    {
        var starting = Listening(AloneAt(RemoteUrl), new FakeTimeProvider()).StartAsync();
        using var caller = new TcpClient();
        await caller.ConnectAsync(_port);
        await caller.GetStream().WriteAsync(new HandshakeRequest(0xc1, new MemberId(0xb), new MemberId(0xa)).ToBytes());

        Assert.Equal(HandshakeResponse.Undecided, HandshakeResponse.Read(caller.GetStream()));
        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => starting);
        Assert.Matches("member b of cluster c1 at 127.0.0.1 has dialed.*state=existing", refusal.Message);
        Assert.True(refusal.IsOtherCluster);
        Assert.True((await _rig.StartAsync(_rig.Alone)).IsNew);
    }

    [Fact]
    public async Task Founder_that_only_a_probe_reaches_starts_after_three_seconds_and_frees_its_port()
    {
        var clock = new FakeTimeProvider();
        var starting = Listening(AloneAt(RemoteUrl), clock).StartAsync();
        using (var probe = new TcpClient())
        {
            await probe.ConnectAsync(_port);
            await probe.GetStream().WriteAsync("GET /health HTTP/1.1\r\n\r\n"u8.ToArray());
        }

        clock.Advance(TimeSpan.FromSeconds(2.9));
        Assert.False(starting.IsCompleted);
        clock.Advance(TimeSpan.FromSeconds(0.1));

        using MemberStart start = await starting;
        using var transport = new TcpListener(_port);
        transport.Start();
        Assert.True(start.IsNew);
    }

    /// <summary>The clock stands still, so a wait would never end.</summary>
    [Theory]
    [InlineData("http://localhost:2380")]
    [InlineData("http://127.0.0.2:2380")]
    [InlineData("https://[::1]:2380")]
    [InlineData("unix://peer:0")]
    public async Task Founder_on_loopback_does_not_wait(string url)
    {
        var starting = Listening(AloneAt(url), new FakeTimeProvider()).StartAsync();

        using MemberStart start = await starting.WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Empty(_rig.Lines);
    }

    [Fact]
    public async Task Founder_without_a_peer_port_does_not_wait()
    {
        await _rig.StartAsync(AloneAt(RemoteUrl));

        Assert.Empty(_rig.Lines);
    }

    [Fact]
    public async Task Member_that_ran_alone_finds_a_peer_that_has_started_with_it_once_it_listens()
    {
        await _rig.StartAsync(_rig.Alone);
        var lifecycle = _rig.Lifecycle(_rig.Three);
        using MemberStart start = await lifecycle.StartAsync();
        await lifecycle.ConfirmAsync(start, default);

        _rig.B.Members = start.Known;

        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.ConfirmAsync(start, default));
        Assert.Contains($"the peer at {_rig.B.Url} in --initial-cluster", refusal.Message, StringComparison.Ordinal);
        Assert.False(refusal.IsOtherCluster);
    }

    [Fact]
    public async Task Founder_finds_a_lone_peer_that_has_started_with_it_once_it_listens_and_at_its_restart()
    {
        var lifecycle = _rig.Lifecycle(_rig.Three);
        using (MemberStart start = await lifecycle.StartAsync())
        {
            await lifecycle.ConfirmAsync(start, default);
            _rig.B.Members = MemberTable.Of(0xc1, [new(new MemberId(0xb), "b", [_rig.B.Url], [])]);

            await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.ConfirmAsync(start, default));
        }

        Assert.Contains("runs a cluster of its own", await _rig.RefusalAsync(_rig.Three), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_that_ran_alone_does_not_take_its_own_response_for_a_peer()
    {
        (_rig.B.Members, _rig.B.Instance) = ((await _rig.StartAsync(_rig.Alone)).Known, "own");
        var lifecycle = new MemberLifecycle(_rig.Three) { Instance = "own" };

        using MemberStart start = await lifecycle.StartAsync();
        await lifecycle.ConfirmAsync(start, default);

        Assert.Equal(2, _rig.B.Questions);
    }

    [Theory]
    [InlineData("etcd/a.etcd", "etcd/new.etcd")]
    [InlineData("etcd/default", "etcd/new.etcd")]
    public async Task Default_directory_beside_own_data_is_refused_and_a_given_one_is_not(string existing, string empty)
    {
        await _rig.StartAsync(In(existing));

        string refusal = await _rig.RefusalAsync(In(empty));

        Assert.Contains($"--data-dir {_rig.PathOf(existing)} ", refusal, StringComparison.Ordinal);
        Assert.True((await _rig.StartAsync(In(empty) with { HasDefaultDataDirectory = false })).IsNew);
    }

    [Theory]
    [InlineData("etcd/a.etcd", "etcd")]
    [InlineData("etcd/data", "etcd")]
    [InlineData("etcd", "etcd/data")]
    [InlineData("etcd/a.etcd", "etcd/new.etcd")]
    [InlineData("etcd/a", "etcd/new")]
    [InlineData("etcd/a.renew", "etcd/new.renew")]
    [InlineData("etcd/data-a", "etcd/data-new")]
    [InlineData("etcd/a/data", "etcd/new/data")]
    [InlineData("discarded", "other")]
    public async Task Given_directory_is_refused_if_one_edit_leads_there_from_own_data(string existing, string empty)
    {
        await _rig.StartAsync(In(existing));
        var edited = Renamed(In(empty), _rig.Alone.PeerUrls[0]) with
        {
            HasDefaultDataDirectory = false,
            DiscardedDataDirectory = _rig.PathOf("discarded"),
        };

        Assert.Contains(_rig.PathOf(existing), await _rig.RefusalAsync(edited), StringComparison.Ordinal);
        Directory.Move(_rig.PathOf($"{existing}/member"), _rig.PathOf("away"));
        Assert.True((await _rig.StartAsync(edited)).IsNew);
    }

    [Fact]
    public async Task Directory_is_refused_above_a_restore_without_flags_but_not_above_another_member()
    {
        await _rig.StartAsync(AloneAt("http://localhost:1") with { DataDirectory = _rig.PathOf("etcd/data/other") });
        await _rig.StartAsync(AloneAt("http://localhost:2380") with { DataDirectory = _rig.PathOf("etcd/data/own") });

        Assert.Contains(_rig.PathOf("etcd/data/own"), await _rig.RefusalAsync(_rig.Alone), StringComparison.Ordinal);
        Directory.Move(_rig.PathOf("etcd/data/own"), _rig.PathOf("away"));
        Assert.True((await _rig.StartAsync(_rig.Alone)).IsNew);
    }

    [Fact]
    public async Task Default_directory_is_refused_after_a_new_host_name_has_changed_the_name_and_the_url()
    {
        await _rig.StartAsync(In("etcd/a.etcd"));
        var url = _rig.Alone.PeerUrls[0].Replace("127.0.0.1", "127.0.0.2", StringComparison.Ordinal);
        var moved = Renamed(In("etcd/new.etcd"), url);

        Assert.Contains("a.etcd", await _rig.RefusalAsync(moved), StringComparison.Ordinal);
        Assert.True((await _rig.StartAsync(moved with { InitialClusterToken = "other" })).IsNew);
    }

    [Fact]
    public async Task Founder_that_a_member_of_etcd_dials_refuses()
    {
        var starting = Listening(AloneAt(RemoteUrl), new FakeTimeProvider()).StartAsync();
        using var caller = new TcpClient();
        await caller.ConnectAsync(_port);
        await caller.GetStream().WriteAsync("GET /raft/stream/message/1 HTTP/1.1\r\n\r\n"u8.ToArray());

        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => starting.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("a member of etcd has dialed", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Founder_whose_backup_has_a_history_of_its_cluster_refuses()
    {
        var lifecycle = new MemberLifecycle(_rig.Three) { FindBackup = static (_, _) => Task.FromResult<string?>("url") };

        var refusal = await Assert.ThrowsAsync<StartRefusedException>(() => lifecycle.StartAsync());

        Assert.Contains("the backup at url has a history", refusal.Message, StringComparison.Ordinal);
        Assert.False(refusal.IsOtherCluster);
    }

    [Fact]
    public async Task Default_directory_is_refused_if_the_discarded_one_has_data_at_any_url()
    {
        var settings = In("etcd/a.etcd") with { DiscardedDataDirectory = _rig.PathOf("volume/data") };
        await _rig.StartAsync(AloneAt("http://localhost:1") with { DataDirectory = _rig.PathOf("volume/data") });

        Assert.Contains(_rig.PathOf("volume/data"), await _rig.RefusalAsync(settings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd/a.etcd.old")]
    [InlineData("etcd/old.etcd")]
    public async Task Default_directory_beside_one_that_was_moved_away_starts(string moved)
    {
        await _rig.StartAsync(In("etcd/a.etcd"));
        Directory.Move(_rig.PathOf("etcd/a.etcd"), _rig.PathOf(moved));

        Assert.True((await _rig.StartAsync(In("etcd/a.etcd"))).IsNew);
    }

    [Fact]
    public async Task Default_directory_beside_a_running_member_or_one_at_another_url_or_unreadable_files_starts()
    {
        using MemberStart running = await _rig.Lifecycle(In("etcd/a.etcd")).StartAsync();
        await _rig.StartAsync(AloneAt(_rig.A.Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)) with
        {
            DataDirectory = _rig.PathOf("etcd"),
        });
        _rig.Put("etcd/b.etcd/member/snap/db");
        _rig.Put("etcd/c.etcd/member/metadata.json");

        Assert.True((await _rig.StartAsync(In("etcd/new.etcd"))).IsNew);
    }

    [Fact]
    public void Restart_at_another_given_peer_url_names_the_update_only_if_it_is_forced()
    {
        var forced = _rig.Three with { ForceNewCluster = true };
        var moved = forced with { PeerUrls = [_rig.B.Url] };

        Assert.Contains($"--peer-urls {_rig.B.Url}", WarningOf(moved, _rig.Running), StringComparison.Ordinal);
        Assert.Null(WarningOf(moved with { ForceNewCluster = false }, _rig.Running));
        Assert.Null(WarningOf(moved with { HasDefaultPeerUrls = true }, _rig.Running));
        Assert.Null(WarningOf(moved, MemberTable.Of(1, [])));
        Assert.Null(WarningOf(forced, _rig.Running));

        string? WarningOf(StartupSettings settings, MemberTable known) => ForcedStartCheck.FormerAddress(
            settings, new(DirectoryCondition.Intact) { Self = _rig.Self, Known = known })?.Line;
    }

    private static StartupSettings Renamed(StartupSettings settings, string url) => settings with
    {
        Name = "new",
        PeerUrls = [url],
        InitialCluster = new Dictionary<string, ImmutableArray<string>> { ["new"] = [url] },
    };

    private StartupSettings In(string directory)
        => _rig.Alone with { DataDirectory = _rig.PathOf(directory), HasDefaultDataDirectory = true };

    private StartupSettings AloneAt(string url) => _rig.Alone with
    {
        PeerUrls = [url],
        InitialCluster = new Dictionary<string, ImmutableArray<string>> { ["a"] = [url] },
    };

    /// <summary>With no peer to ask, its start returns only once it listens.</summary>
    private MemberLifecycle Listening(StartupSettings settings, TimeProvider time) => new(settings)
    {
        Time = time,
        FreeListeners = () => [new PeerListenEndPoint(_port, false)],
        Log = (level, text) => _rig.Lines.Enqueue((level, text)),
    };
}
