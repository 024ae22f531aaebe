using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Init;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary>Revocation, rotation and replacement, judged by the verifier that members use.</summary>
public sealed partial class InitSpec
{
    [Theory]
    [InlineData("root", "admin/client dr/admin/client clients/root/client")]
    [InlineData("client m1", "clients/m1/client")]
    [InlineData("member m1", "m1/server m1/peer")]
    [InlineData("member s1", "dr/s1/server dr/s1/peer dr/s1/standby")]
    public void Revocation_locks_out_all_certificates_of_the_holder_and_no_other(string holder, string held)
    {
        Init("--member m1=a --member root=b");
        Init("client m1 --password-login");
        Init("client root");
        Init("standby dr --member s1=c");
        List<(string Name, string Pem)> all = [.. Certificates()];
        foreach (string command in "renew,rotate trust,rotate issue".Split(','))
        {
            Init(command);
            all.AddRange(Certificates());
        }

        Init($"revoke {holder}");

        Init("member late=d");
        Init("renew");
        foreach (string member in "m1 late dr/s1".Split(' '))
        {
            Assert.All(all, one => Assert.Equal(!held.Split(' ').Contains(one.Name), Admits(member, one)));
            Assert.All(Certificates(), one => Assert.True(Admits(member, one)));
        }

        var leaked = all.Where(one => held.Split(' ').Contains(one.Name));
        Assert.Empty(leaked.Select(KeyOf).Intersect(Certificates().Select(KeyOf)));
    }

    [Fact]
    public void Revocation_names_the_members_that_it_cannot_reach()
    {
        Init("--member m1=a --member m2=b");
        Directory.Delete(Path.Combine(Root, "m2"), recursive: true);

        Assert.Contains("skip m2,", Init("revoke root"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dr", "revoke root", "s1", "member s1")]
    [InlineData("m2", "replace m1=e", "m2", "member m2")]
    [InlineData("clients/edge", "revoke root", "client edge", "proxy edge")]
    [InlineData("clients/app", "rotate trust", "client app", "client app")]
    [InlineData("clients/app", "renew", "client app", "client app")]
    public void Holder_of_a_moved_folder_is_named_until_it_is_revoked(
        string folder, string command, string name, string holder)
    {
        Init("--member m1=a --member m2=b");
        Init("standby dr --member s1=c");
        Init("proxy edge=d");
        Init("client app");
        Directory.Move(Path.Combine(Root, folder), Path.Combine(_dir.Path, "moved"));

        Assert.Contains($"skip {name}, for", Init(command), StringComparison.Ordinal);
        Assert.Contains($"skip {name}, for", Init(command), StringComparison.Ordinal);
        Assert.DoesNotContain("Warning", Init($"revoke {holder}") + Init(command), StringComparison.Ordinal);
    }

    [Fact]
    public void Revoked_folder_that_returns_is_not_renewed()
    {
        Init("--member m1=a");
        Init("client app");
        Directory.Move(Path.Combine(Root, "clients/app"), Path.Combine(_dir.Path, "app"));
        Init("revoke client app");
        Directory.Move(Path.Combine(_dir.Path, "app"), Path.Combine(Root, "clients/other"));

        var refusal = Assert.Throws<ConfigException>(() => Init("renew"));
        Assert.Contains("revoked", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Revocation_of_a_lost_copy_holds_for_new_members_and_renewed_keys()
    {
        Init("--member m1=a");
        var leaked = CertificateFile.Read(Path.Combine(Root, "admin/client.pem"));
        Init("renew");
        File.WriteAllText(Path.Combine(Root, "ca", CertificateLedger.SerialsFile), $"revoked {leaked.Serial}\n");

        Init("member m2=b");

        Assert.False(Admits("m2", ("admin/client", leaked.Pem)));
        var refusal = Assert.Throws<ConfigException>(() => Init("renew"));
        Assert.Contains("is revoked", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void New_member_does_not_inherit_an_outdated_list()
    {
        Init("--member m1=a");
        string list = Path.Combine(Root, "m1", TrustKind.Client.ListFile);
        var (leaked, outdated) = (Read("admin/client.pem"), File.ReadAllBytes(list));
        Init("revoke root");
        File.WriteAllBytes(list, outdated);

        Init("member m2=b");

        Assert.False(Admits("m2", ("admin/client", leaked)));
    }

    [Fact]
    public void Folder_that_missed_the_last_phase_must_finish_its_rotation()
    {
        Init("--member m1=a");
        string serial = CertificateFile.Read(Path.Combine(Root, "ca/ca.pem")).Serial;
        Init("rotate trust");
        Init("rotate issue");
        File.WriteAllText(Path.Combine(Root, "ca", CertificateLedger.SerialsFile), $"retired-authority {serial}");

        Assert.Throws<ConfigException>(() => Init("member m2=b"));
        Init("rotate retire");
        Init("member m2=b");

        Assert.Contains($"retired-authority {serial}", Read("m2/ledger.txt"), StringComparison.Ordinal);
    }

    [Fact]
    public void Copy_of_a_member_folder_sends_no_keys_to_the_former_host()
    {
        Init("--member m1=a --member m2=former");
        Directory.Move(Path.Combine(Root, "m2"), Path.Combine(Root, "m2.old"));

        Assert.Throws<ConfigException>(() => Init("renew"));
        Assert.Throws<ConfigException>(() => Init("revoke member m2"));
        Assert.DoesNotContain("root@former", Init("replace m2=c") + Init("renew"), StringComparison.Ordinal);
    }

    [Fact]
    public void Member_folders_that_are_written_again_keep_their_names()
    {
        Init("--member m1=a --member m2=b --san lb --san m1=nat");
        Array.ForEach(MemberFolder.In(Root), static one => Directory.Delete(one.Location, recursive: true));

        Init("replace m2=c --member m1=a");

        using X509Certificate2 kept = Load("m1/server"), moved = Load("m2/server");
        Assert.True(kept.MatchesHostname("lb") && kept.MatchesHostname("nat") && moved.MatchesHostname("lb"));
        Assert.False(moved.MatchesHostname("nat") || moved.MatchesHostname("b"));
    }

    [Fact]
    public void Rotation_of_a_standby_without_its_source_goes_on_in_the_same_folder()
    {
        Init("--member m1=a");
        Init("standby dr --member s1=b");
        Directory.Delete(Path.Combine(Root, "m1"), recursive: true);

        foreach (string phase in "trust issue".Split(' '))
        {
            string steps = InitCommand.Run(["rotate", phase, "--out", $"{Root}/dr"], DateTimeOffset.UtcNow);
            Assert.EndsWith("/dr'", steps, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Revocation_covers_unrecorded_certificates_whatever_the_clocks()
    {
        Init("--member m1=a", daysAgo: 9);
        foreach (int daysAgo in (int[])[1, 2])
        {
            var unrecorded = ("admin/client", Read("admin/client.pem"));
            Init("renew");
            Directory.Delete(Path.Combine(Root, "ca/issued"), recursive: true);

            Init("revoke root", daysAgo);

            Assert.False(Admits("m1", unrecorded));
            Assert.All(Certificates(), one => Assert.True(Admits("m1", one)));
        }
    }

    [Theory]
    [InlineData("revoke root")]
    [InlineData("rotate trust,rotate issue,rotate retire")]
    public void Member_whose_settings_are_put_back_remembers(string tasks)
    {
        Init("--member m1=a");
        var leaked = ("admin/client", Read("admin/client.pem"));
        var before = Files();
        Array.ForEach(tasks.Split(','), task => Init(task));
        OptionsOf("m1").ClientTls!.Revocations!.Remember();

        foreach (string file in "ca.pem revocations.txt".Split(' ').Select(name => Path.Combine(Root, "m1", name)))
        {
            File.WriteAllText(file, before[file]);
        }

        File.AppendAllText(Path.Combine(Root, "m1/etcd.conf"), "ETCD_CLIENT_CRL_FILE=\n");
        Assert.False(Admits("m1", leaked));
    }

    [Fact]
    public void Statement_that_its_CA_has_not_signed_is_neither_learned_nor_applied()
    {
        Init("--member m1=a");
        Init("client app");
        Init("revoke client app");
        string altered = Read("m1/revocations.txt").Replace(":app/", ":root/", StringComparison.Ordinal);

        Assert.Equal(0, OptionsOf("m1").ClientTls!.Revocations!.Learn(altered));
        File.WriteAllText(Path.Combine(Root, "m1/revocations.txt"), altered);
        Assert.True(Admits("m1", ("admin/client", Read("admin/client.pem"))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Revocation_keeps_the_list_of_the_operator(bool isPem)
    {
        Init("--member m1=a");
        Init("client app");
        var clients = Certificates().Where(static one => one.Name.EndsWith("client", StringComparison.Ordinal));
        using X509Certificate2 issuer = Load("ca/ca"), app = Load("clients/app/client");
        var builder = new CertificateRevocationListBuilder();
        builder.AddEntry(app);
        byte[] list = builder.Build(issuer, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
        File.WriteAllBytes(Path.Combine(Root, "m1/own"), isPem ? PemEncoding.WriteUtf8("X509 CRL"u8, list) : list);
        File.AppendAllText(Path.Combine(Root, "m1/etcd.conf"), "ETCD_CLIENT_CRL_FILE=/etc/etcd/own\n");

        Init("revoke root");

        Assert.Equal([false, false], clients.Select(one => Admits("m1", one)));
    }

    [Fact]
    public void Each_phase_of_a_rotation_works_with_the_one_before_and_the_last_ends_all_old_keys()
    {
        Init("--member m1=a");
        string foreign = CertificateAuthority.CreateRoot("x", DateTimeOffset.UtcNow).Certificate;
        File.AppendAllText(Path.Combine(Root, "m1/ca.pem"), foreign);
        var first = Certificates();
        string before = Directory.CreateDirectory(Path.Combine(_dir.Path, "before")).FullName;

        foreach (string phase in "trust trust issue issue retire retire".Split(' '))
        {
            var earlier = Certificates();
            Array.ForEach(
                Directory.GetFiles(Path.Combine(Root, "m1")),
                file => File.Copy(file, Path.Combine(before, Path.GetFileName(file)), overwrite: true));

            Init($"rotate {phase}");
            Init($"client c{earlier.Length}");

            Assert.All(earlier, one => Assert.True(Admits("m1", one)));
            Assert.All(Certificates(), one => Assert.True(Admits("m1", one) && Admits(before, one)));
            Assert.Equal(Read("admin/ca.pem").Length, Read($"clients/c{earlier.Length}/ca.pem").Length);
        }

        Assert.All(first, one => Assert.False(Admits("m1", one)));
        Assert.Empty(first.Select(KeyOf).Intersect(Certificates().Select(KeyOf)));
        Assert.Contains(foreign, Read("m1/ca.pem"), StringComparison.Ordinal);
    }

    [Fact]
    public void Replacement_keeps_settings_and_shared_names_and_locks_out_the_old_machine()
    {
        Init("--member m1=a --member m2=b --san *.LB.test --san m2=192.0.2.1");
        File.AppendAllText(Path.Combine(Root, "m2/etcd.conf"), "ETCD_LOG_LEVEL=warn\n");
        var old = ("m2/peer", Read("m2/peer.pem"));

        Init("replace m2=c");

        using X509Certificate2 server = Load("m2/server"), peer = Load("m2/peer");
        Assert.True(server.MatchesHostname("c") && server.MatchesHostname("x.lb.test"));
        Assert.False(server.MatchesHostname("b") || server.MatchesHostname("192.0.2.1"));
        Assert.False(peer.MatchesHostname("x.lb.test") || Admits("m1", old) || Admits("m2", old));
        Assert.Contains("ETCD_LOG_LEVEL=warn", Read("m2/etcd.conf"), StringComparison.Ordinal);
        Assert.Contains("\"https://a:2379,https://c:2379\"", Read("admin/env"), StringComparison.Ordinal);
    }

    [Fact]
    public void Replacement_that_is_taken_back_restores_the_names_of_the_host()
    {
        Init("--member m1=a --member m2=b --san m2=192.0.2.1");
        Init("replace m2=c");

        Init("replace m2=b");

        using X509Certificate2 server = Load("m2/server"), peer = Load("m2/peer");
        Assert.True(server.MatchesHostname("192.0.2.1") && peer.MatchesHostname("192.0.2.1"));
        Assert.False(server.MatchesHostname("c") || peer.MatchesHostname("c"));
    }

    [Fact]
    public void Standby_gets_the_settings_of_its_source_but_not_its_backup_or_token()
    {
        Init("--member m1=a");
        File.AppendAllText(Path.Combine(Root, "m1/etcd.conf"), "ETCD_LOG_LEVEL=warn\nETCD_BACKUP_URL=file:///backup\n");

        Init("standby dr --member s1=b");
        InitCommand.Run(["member", "s2=c", "--out", $"{Root}/dr/"], DateTimeOffset.UtcNow);

        string settings = Read("dr/s2/etcd.conf");
        Assert.Contains("ETCD_LOG_LEVEL=warn", settings, StringComparison.Ordinal);
        Assert.Contains("ETCD_STANDBY_OF=\"https://a:2379\"", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("file:///backup", settings, StringComparison.Ordinal);
        Assert.DoesNotContain(OptionsOf("m1").InitialClusterToken, settings, StringComparison.Ordinal);
        Assert.NotEqual(Read("dr/s1/standby-key.pem"), Read("dr/s2/standby-key.pem"));
    }

    private static string KeyOf((string Name, string Pem) file)
    {
        using var certificate = X509Certificate2.CreateFromPem(file.Pem);
        return certificate.GetPublicKeyString();
    }

    private (string Name, string Pem)[] Certificates() =>
    [
        .. Directory.GetFiles(Root, "*-key.pem", SearchOption.AllDirectories)
            .Select(key => Path.GetRelativePath(Root, key)[..^"-key.pem".Length].Replace('\\', '/'))
            .Where(static name => !name.StartsWith("ca/", StringComparison.Ordinal))
            .Select(name => (name, Read($"{name}.pem"))),
    ];

    private bool Admits(string member, (string Name, string Pem) file)
    {
        ServerOptions options = OptionsOf(member);
        TlsFiles tls = file.Name.EndsWith("peer", StringComparison.Ordinal) ? options.PeerTls! : options.ClientTls!;
        var verifier = new CertificateVerifier(tls, static error => throw error);
        using var certificate = X509Certificate2.CreateFromPem(file.Pem);
        try
        {
            verifier.Check(certificate, [], CertificateUse.Client);
            return true;
        }
        catch (TlsRefusedException)
        {
            return false;
        }
    }
}
