using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Host.Server.Net.Tls;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Net.Tls;

/// <summary>TLS handshakes between two members, each with its own rules and certificates.</summary>
public sealed class PeerTlsRulesSpec : IDisposable
{
    private const string UnknownAuthority = "tls: failed to verify certificate: x509: certificate signed by unknown authority";

    private const string BadCertificate = "remote error: tls: bad certificate";

    private const string AnyUsage = "2.5.29.37.0";
    private const string CodeSigning = "1.3.6.1.5.5.7.3.3";

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    private readonly TempDir _dir = new();
    private readonly TestAuthority _root;
    private readonly TestAuthority _issuing;

    public PeerTlsRulesSpec()
    {
        _root = new TestAuthority(_dir.Path, "root");
        _issuing = new TestAuthority(_dir.Path, "issuing", _root);
    }

    public void Dispose()
    {
        _issuing.Dispose();
        _root.Dispose();
        _dir.Dispose();
    }

    [Fact]
    public async Task Members_of_one_authority_shake_hands()
        => Assert.Equal((null, null), await ShakeHandsAsync(FilesOf(_root, "one"), FilesOf(_root, "two")));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refusal_tells_both_sides_whether_it_is_about_dates(bool hasAnother)
    {
        using var other = new TestAuthority(_dir.Path, "other");
        var issued = hasAnother ? other.Issue("new") : _root.Issue("expired", validFor: TimeSpan.FromHours(1));
        var peer = FilesOf(_root, "unused") with { Certificate = issued.CertificatePath, Key = issued.KeyPath };

        var (one, two) = await ShakeHandsAsync(peer, peer);

        Assert.Contains("x509", one + two, StringComparison.Ordinal);

        // The caller verifies first. On the portable path, its alert does not say why it refuses.
        string?[] informed = SpecEnvironment.IsOnLinuxPath ? [one, two] : [two];
        Assert.All(informed, reason => Assert.Equal(!hasAnother, TlsFailure.IsAboutDates(reason!)));
    }

    [LinuxFact("an alert from OpenSSL")]
    public async Task Caller_whose_certificate_has_expired_only_for_its_peer_learns_that_from_the_alert()
    {
        var issued = _root.Issue("expired", validFor: TimeSpan.FromHours(1));
        var caller = FilesOf(_root, "two") with { Certificate = issued.CertificatePath, Key = issued.KeyPath };

        var (_, calling) = await ShakeHandsAsync(FilesOf(_root, "one"), caller);

        Assert.Equal("remote error: tls: expired certificate", calling);
    }

    [Theory]
    [InlineData(null, AnyUsage, true)]
    [InlineData(AnyUsage, null, true)]
    [InlineData(null, CodeSigning, false)]
    [InlineData(CodeSigning, AnyUsage, false)]
    public async Task Every_certificate_of_a_chain_must_allow_its_role_or_any_usage(string? ofAuthority, string? ofMember, bool isAccepted)
    {
        using var authority = new TestAuthority(_dir.Path, "limited", _root, ofAuthority);
        IssuedCertificate issued = authority.Issue("special", usage: ofMember);
        TlsFiles special = FilesOf(_root, "unused") with { Certificate = issued.CertificatePath, Key = issued.KeyPath };
        TlsFiles plain = FilesOf(_root, "plain") with { TrustedAuthorities = authority.Path };
        string? problem = isAccepted ? null : "tls: failed to verify certificate: x509: certificate specifies an incompatible key usage";

        Assert.Equal(problem, (await ShakeHandsAsync(plain, special)).Accepting);
        Assert.Equal(problem, (await ShakeHandsAsync(special, plain)).Calling);
    }

    [Fact]
    public async Task Issuing_authority_alone_is_trusted()
        => Assert.Equal((null, null), await ShakeHandsAsync(FilesOf(_issuing, "one"), FilesOf(_issuing, "two")));

    [Fact]
    public async Task Certificate_sent_with_its_issuing_authority_leads_to_the_root()
    {
        var one = FilesOf(_issuing, "one") with { TrustedAuthorities = _root.Path };
        var two = FilesOf(_issuing, "two") with { TrustedAuthorities = _root.Path };
        foreach (var files in new[] { one, two })
        {
            await File.AppendAllTextAsync(files.Certificate, "\n" + await File.ReadAllTextAsync(_issuing.Path));
        }

        Assert.Equal((null, null), await ShakeHandsAsync(one, two));
    }

    [Fact]
    public async Task Issuing_authority_of_the_same_name_with_another_key_is_not_trusted()
    {
        string elsewhere = Directory.CreateDirectory(Path.Combine(_dir.Path, "elsewhere")).FullName;
        using var impostor = new TestAuthority(elsewhere, "issuing", _root);
        var forged = FilesOf(impostor, "forged") with { TrustedAuthorities = _issuing.Path };
        Assert.Contains(UnknownAuthority, (await ShakeHandsAsync(FilesOf(_issuing, "one"), forged)).Accepting, StringComparison.Ordinal);
    }

    [LinuxFact("an alert from OpenSSL")]
    public async Task Caller_of_another_authority_is_refused_and_both_learn_why()
    {
        using var stranger = new TestAuthority(_dir.Path, "stranger");
        var caller = FilesOf(stranger, "caller") with { TrustedAuthorities = _root.Path };
        Assert.Equal(($"{UnknownAuthority} (O=specs, CN=caller)", BadCertificate), await ShakeHandsAsync(FilesOf(_root, "one"), caller));
    }

    [LinuxFact("an alert from OpenSSL")]
    public async Task Called_member_of_another_authority_is_refused_and_both_learn_why()
    {
        using var stranger = new TestAuthority(_dir.Path, "stranger");
        var called = FilesOf(stranger, "called") with { TrustedAuthorities = _root.Path };
        Assert.Equal((BadCertificate, $"{UnknownAuthority} (O=specs, CN=called)"), await ShakeHandsAsync(called, FilesOf(_root, "two")));
    }

    [Fact]
    public async Task Members_that_made_their_certificates_themselves_shake_hands()
    {
        using var stranger = new TestAuthority(_dir.Path, "stranger");
        Assert.Equal(
            (null, null), await ShakeHandsAsync(FilesOf(_root, "one"), FilesOf(stranger, "two"), isAutomatic: true));
    }

    [Theory]
    [InlineData("127.0.0.1", null)]
    [InlineData("localhost", null)]
    [InlineData("127.0.0.2", "tls: failed to verify certificate: x509: certificate is valid for 127.0.0.1, not 127.0.0.2")]
    [InlineData("other.example", "tls: failed to verify certificate: x509: certificate is valid for localhost, not other.example")]
    public async Task Called_member_must_be_the_host_that_is_called(string host, string? problem)
        => Assert.Equal(problem, (await ShakeHandsAsync(FilesOf(_root, "one"), FilesOf(_root, "two"), host: host)).Calling);

    [Theory]
    [InlineData("two", null)]
    [InlineData("three", "client certificate authentication failed")]
    public async Task Caller_must_have_an_allowed_common_name(string allowed, string? problem)
    {
        var one = FilesOf(_root, "one") with { AllowedCommonNames = [allowed] };
        Assert.StartsWith(problem ?? "none", (await ShakeHandsAsync(one, FilesOf(_root, "two"))).Accepting ?? "none", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revoked_certificate_is_refused_on_both_sides()
    {
        IssuedCertificate gone = _root.Issue("gone");
        var files = FilesOf(_root, "one") with { RevocationList = _root.Revoke("list.pem", gone) };
        var revoked = files with { Certificate = gone.CertificatePath, Key = gone.KeyPath, RevocationList = null };
        Assert.Contains("revoked", (await ShakeHandsAsync(files, revoked)).Accepting, StringComparison.Ordinal);
        Assert.Contains("revoked", (await ShakeHandsAsync(revoked, files)).Calling, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Versions_that_do_not_meet_are_refused()
    {
        var one = FilesOf(_root, "one") with { Protocol = TlsProtocol.Parse("TLS1.3", "", "") };
        var two = FilesOf(_root, "two") with { Protocol = TlsProtocol.Parse("", "TLS1.2", "") };
        Assert.NotNull((await ShakeHandsAsync(one, two)).Calling);
    }

    [UnixFact("symbolic links without a privilege")]
    public async Task Certificate_renewed_behind_a_symbolic_link_is_shown_on_the_next_connection()
    {
        TlsFiles old = FilesOf(_root, "old");
        TlsFiles renewed = FilesOf(_root, "new");
        string link = Path.Combine(_dir.Path, "..data");
        SecretLink.Point(link, old);
        var rules = RulesOf(old with { Certificate = Path.Combine(link, "tls.crt"), Key = Path.Combine(link, "tls.key") });
        Assert.Contains("CN=old", rules.ForAccepting().ServerCertificateContext!.TargetCertificate.Subject, StringComparison.Ordinal);
        SecretLink.Point(link, renewed);
        Assert.Contains("CN=new", rules.ForAccepting().ServerCertificateContext!.TargetCertificate.Subject, StringComparison.Ordinal);
        Assert.Contains("CN=new", rules.ForCalling("localhost").ClientCertificateContext!.TargetCertificate.Subject, StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_file_is_one_line_at_the_start()
        => Assert.Contains(
            "nowhere.pem",
            Assert.Throws<ConfigException>(() => RulesOf(FilesOf(_root, "one") with { TrustedAuthorities = "nowhere.pem" })).Message,
            StringComparison.Ordinal);

    private static PeerTlsRules RulesOf(TlsFiles files, bool isAutomatic = false)
        => new(files, isAutomatic, skipsAddresses: false, new SystemNameResolver(), NullLogger.Instance);

    private static TlsFiles FilesOf(TestAuthority authority, string name)
    {
        IssuedCertificate issued = authority.Issue(name);
        return new TlsFiles(issued.CertificatePath, issued.KeyPath, authority.Path, RequireClientCertificate: true)
        {
            Protocol = TlsProtocol.Default,
        };
    }

    /// <summary>Returns each side's handshake error, or null for success.</summary>
    private static async Task<(string? Accepting, string? Calling)> ShakeHandsAsync(
        TlsFiles accepting, TlsFiles calling, string host = "localhost", bool isAutomatic = false)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var caller = new TcpClient();
        await caller.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var called = await listener.AcceptTcpClientAsync();
        await using var server = new SslStream(called.GetStream());
        await using var client = new SslStream(caller.GetStream());
        PeerTlsRules rules = RulesOf(accepting, isAutomatic);
        Task<string?> accepted = ProblemOfAsync(called, () =>
        {
            server.AuthenticateAsServer(rules.ForAccepting());
            rules.CheckAddressAsync(server.RemoteCertificate, ((IPEndPoint)called.Client.RemoteEndPoint!).Address, default).GetAwaiter().GetResult();
            server.WriteByte(1);
        });
        Task<string?> connected = ProblemOfAsync(caller, () =>
        {
            client.AuthenticateAsClient(RulesOf(calling, isAutomatic).ForCalling(host));

            // In TLS 1.3 the client's handshake completes before the server verifies its certificate. The portable path
            // then closes the connection without an alert.
            client.ReadExactly(new byte[1]);
        });
        return (await accepted.WaitAsync(WaitTimeout), await connected.WaitAsync(WaitTimeout));
    }

    // Runs the blocking handshake on another thread, as the peer transport does.
    private static Task<string?> ProblemOfAsync(TcpClient connection, Action handshake) => Task.Run(() =>
    {
        try
        {
            handshake();
            return null;
        }
        catch (Exception problem) when (problem is AuthenticationException or IOException)
        {
            PeerLink.Linger(connection.Client);
            return PeerTlsRules.ReasonOf(problem);
        }
    });
}
