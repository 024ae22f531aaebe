using ActorEtcd.Specs.Processes.Host.Durability;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Unlike etcd, release 0.1.0 takes missing intermediates from the machine's CA store, so installations may rely on that.</summary>
public sealed class MachineAuthoritiesSpec
{
    [Fact]
    public async Task Chain_whose_intermediate_is_only_in_the_machine_store_is_accepted_with_a_ca_file()
    {
        using var dir = new TempDir();
        using var root = new TestAuthority(dir.Path, "root");
        using var intermediate = new TestAuthority(dir.Path, "intermediate", root);
        var leaf = intermediate.Issue("leaf");
        var machine = new Dictionary<string, string> { ["SSL_CERT_FILE"] = intermediate.Path };
        var settings = MemberSettings.Alone(dir.Path) with { PeerScheme = "https", Environment = machine };
        var url = $"https://127.0.0.1:{FreePorts.Next()}";
        await using var member = new ActorEtcdProcess(settings with
        {
            InitialCluster = $"{settings.Name}={settings.PeerUrl}",
            ExtraArguments =
            [
                $"--listen-client-urls={settings.ClientUrl},{url}", "--client-cert-auth",
                $"--cert-file={leaf.CertificatePath}", $"--key-file={leaf.KeyPath}", $"--trusted-ca-file={root.Path}",
                $"--peer-cert-file={leaf.CertificatePath}", $"--peer-key-file={leaf.KeyPath}", $"--peer-trusted-ca-file={root.Path}",
            ],
        });
        await member.StartAndWaitAsync();

        var (exitCode, errors) = await Workload.RunToolAsync(
            [
                "ctl", $"--endpoints={url}", .. Etcdctl.TimeoutOf("3"), $"--cacert={root.Path}", $"--cert={leaf.CertificatePath}",
                $"--key={leaf.KeyPath}", "put", "k", "v",
            ],
            machine);

        Assert.True(exitCode == 0, errors);
    }
}
