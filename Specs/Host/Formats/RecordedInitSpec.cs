using ActorEtcd.Host.Server;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Specs.Host.Tools.Init;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace ActorEtcd.Specs.Host.Formats;

/// <summary>The folder that <c>init</c> has written in each release. Since 0.5.0 it is in a rotation.</summary>
public sealed class RecordedInitSpec
{
    public static TheoryData<string> Since(string first) => Recording.Since(first);

    [LinuxTheory("the recorded loopback addresses")]
    [MemberData(nameof(Since), "0.4.0")]
    public async Task Settings_start_a_member_that_admits_the_clients(string release)
    {
        using var recording = new Recording(release, "init");
        NewKeys.AddTo(recording.At("init"));
        var flags = MemberFolder.At(recording.At("init/m1")).Lines
            .Where(static line => line.StartsWith("ETCD_", StringComparison.Ordinal))
            .Select(static line => line["ETCD_".Length..].Split('=', 2))
            .Select(setting => $"--{setting[0].ToLowerInvariant().Replace('_', '-')}=" + setting[1].Trim('"')
                .Replace(MemberFolder.OnHost, recording.At("init/m1/"), StringComparison.Ordinal));

        await using var server = await EtcdServer.StartAsync(
            [.. flags, $"--data-dir={recording.At("data")}"], NullLoggerFactory.Instance);

        foreach (string client in new[] { "admin", "clients/app" })
        {
            string folder = recording.At($"init/{client}");
            (await RecordedMember.CtlAsync(
                "put", "k", "v", $"--endpoints=https://{recording.Address(7)}:2379", $"--cacert={folder}/ca.pem",
                $"--cert={folder}/client.pem", $"--key={folder}/client-key.pem")).Succeeded();
        }

        await server.StopAsync();
    }

    [LinuxTheory("OpenSSL")]
    [MemberData(nameof(Since), "0.4.0")]
    public void Folder_is_renewed_and_rotated_without_losing_a_holder_or_a_revocation(string release)
    {
        using var recording = new Recording(release, "init");
        string root = recording.At("init"), folder = recording.At("init/m1");
        NewKeys.AddTo(root);
        var domain = new TrustDomain(root, DateTimeOffset.UtcNow, days: 1);
        var host = new SimulatedHost(recording.At("host"), folder, hasLists: recording.IsSince("0.5.0"));
        var recorded = domain.Certificates();
        var app = CertificateFile.Read($"{root}/clients/app/client.pem");
        bool isRotating = recording.IsSince("0.5.0");
        CertificateFile[] leaked = [.. domain.Ledger.All.Where(static one => one.Holder.Name == "leaked")];
        Assert.Equal(isRotating ? (11, 1) : (4, 0), (recorded.Length, leaked.Length));
        AssertHost(admitted: recorded, refused: leaked);

        Init("renew");
        Assert.Equal(recorded.Select(Identity), domain.Certificates().Select(Identity));
        AssertHost(admitted: [.. recorded, .. domain.Certificates()], refused: leaked);

        Init("revoke client app");
        Assert.Empty(leaked.Append(app).Select(static one => one.Serial).Except(domain.Ledger.RevokedSerials));
        AssertHost(admitted: domain.Certificates(), refused: [app, .. leaked]);

        foreach (string phase in "trust issue retire".Split(' ').Skip(isRotating ? 1 : 0))
        {
            Init($"rotate {phase}");
        }

        Assert.Equal(recorded.Length - 1, domain.Certificates().Length);
        AssertHost(admitted: domain.Certificates(), refused: [.. recorded, .. leaked]);

        static string Identity(CertificateFile one)
            => $"{one.Location} {one.Holder} {one.PublicKey} {string.Join(',', one.Hosts)}";

        void Init(string task)
        {
            InitCommand.Run([.. task.Split(' '), "--out", root], DateTimeOffset.UtcNow);

            // A folder of 0.4.0 gets its lists with the first revocation.
            string[] lists = isRotating || task != "renew" ? ["lists"] : [];
            Assert.True(host.Receive(folder, ["cas", "keys", "revocations", .. lists]));
            host.Start();
        }

        void AssertHost(CertificateFile[] admitted, CertificateFile[] refused)
        {
            Assert.All(admitted, one => Assert.True(host.Admits(one), one.Location));
            Assert.All(refused, one => Assert.False(host.Admits(one), one.Location));
        }
    }
}
