using ActorEtcd.Specs.Processes.Host.Member.Standby;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>A member is ready only if a client can connect.</summary>
public sealed class UnusableSettingsSpec
{
    [Fact]
    public async Task Extreme_durations_and_limits_leave_a_member_that_serves()
    {
        await using var server = await SingleServer.StartAsync(
            ServerKind.ActorEtcd,
            "--grpc-keepalive-interval=2000000h",
            "--grpc-keepalive-timeout=2000000h",
            "--grpc-keepalive-min-time=2000000h",
            "--max-concurrent-streams=1",
            "--max-client-streams=1",
            $"--max-request-bytes={int.MaxValue / 2}",
            $"--max-client-buffer-bytes={long.MaxValue / 2}");
        (await Etcdctl.UntilTakenAsync(server.Process.Endpoint, "put", "k", "v")).Succeeded();
    }

    [Fact]
    public async Task Cipher_suites_for_another_type_of_key_prevent_the_start()
    {
        using var directory = new TempDir();
        using var authority = new TestAuthority(directory.Path, "ca");
        string[] flags = ["--tls-max-version=TLS1.2", "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"];
        await using var member = Start(directory, authority, authority.Issue("server"), flags);

        Assert.NotEqual(0, await member.WaitForExitAsync());
        Assert.Contains("none of --cipher-suites", member.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("ready to serve", member.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Certificate_that_no_client_accepts_fails_the_probes_until_it_is_replaced()
    {
        using var directory = new TempDir();
        using var authority = new TestAuthority(directory.Path, "ca");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var probes = $"http://127.0.0.1:{FreePorts.Next()}";
        var expired = authority.Issue("server", validFor: TimeSpan.FromHours(1));
        await using var member = Start(directory, authority, expired, $"--listen-metrics-urls={probes}");

        await SaysAsync("/readyz", "has expired");
        await SaysAsync("/health", "no client can connect");
        await SaysAsync("/health?serializable=true", "\"true\"");
        authority.Issue("server", isServer: false);
        await SaysAsync("/readyz", "incompatible key usage");
        Assert.DoesNotContain("ready to serve", member.Log, StringComparison.Ordinal);
        authority.Issue("server");
        await SaysAsync("/health", "\"true\"");
        await member.UntilLoggedAsync("ready to serve");

        Task SaysAsync(string path, string text) => Poll.UntilAsync(text, TimeSpan.FromMinutes(2), async () =>
        {
            using var response = await http.GetAsync(new Uri(probes + path));
            return (await response.Content.ReadAsStringAsync()).Contains(text, StringComparison.Ordinal);
        });
    }

    private static ActorEtcdProcess Start(
        TempDir directory, TestAuthority authority, IssuedCertificate own, params string[] flags)
    {
        var member = new ActorEtcdProcess(MemberSettings.Alone(directory.Path) with
        {
            ClientTls = authority.Http2ClientOptions(),
            ExtraArguments = ["--cert-file", own.CertificatePath, "--key-file", own.KeyPath, .. flags],
        });
        member.Start();
        return member;
    }
}
