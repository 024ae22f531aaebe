using System.Diagnostics;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Config;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Deployment;

/// <summary>The image's entry point, in a temporary directory and with a stand-in for the program that prints how it was started.</summary>
public sealed partial class ImageSpec : IDisposable
{
    private const string Urls = "--listen-client-urls=http://10.0.0.1:2379 -advertise-client-urls http://10.0.0.1:2379";

    private static readonly string[] Instructions = Repository.Read("Host/packaging/Dockerfile").Replace("\\\n", " ", StringComparison.Ordinal).Split('\n');

    private readonly TempDir _root = new();

    private string Volume => Relocated("/var/lib/etcd");

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("IMAGE")]
    [InlineData("IMAGE --name m1")]
    [InlineData("etcd --name m1")]
    [InlineData("actor-etcd")]
    [InlineData("/opt/actor-etcd/actor-etcd")]
    public async Task Command_of_earlier_images_gets_their_defaults(string command)
    {
        Started started = await StartAsync(command);

        Assert.Equal("/", started.Directory);
        Assert.Equal(Volume, started.Options.DataDirectory);
        Assert.Equal("http://0.0.0.0:2379 http://localhost:2379 http://localhost:2380", started.Urls);
    }

    [Theory]
    [InlineData($"IMAGE --data-dir /data {Urls}")]
    [InlineData("ETCD_DATA_DIR=/data ETCD_LISTEN_CLIENT_URLS=http://10.0.0.1:2379 ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.1:2379 IMAGE")]
    public async Task Flag_or_variable_replaces_only_its_own_default(string command)
    {
        Started started = await StartAsync(command);

        Assert.Equal("/data", started.Options.DataDirectory);
        Assert.Equal("http://10.0.0.1:2379 http://10.0.0.1:2379 http://localhost:2380", started.Urls);
    }

    [Theory]
    [InlineData("IMAGE --initial-advertise-peer-urls http://m1:2380 --name m1", "0.0.0.0")]
    [InlineData("IMAGE -initial-advertise-peer-urls=http://localhost:2380,http://m1:2380", "0.0.0.0")]
    [InlineData("ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.1:2380 IMAGE", "0.0.0.0")]
    [InlineData("IMAGE --initial-advertise-peer-urls=http://localhost:2380 --name m1", "localhost")]
    [InlineData("IMAGE --initial-advertise-peer-urls 'http://[::1]:2380'", "localhost")]
    [InlineData("ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:2380 IMAGE", "localhost")]
    [InlineData("IMAGE --initial-advertise-peer-urls http://m1:2380 --listen-peer-urls http://10.0.0.1:2380", "10.0.0.1")]
    public async Task Peer_port_is_open_only_at_a_member_that_advertises_it_to_other_hosts(string command, string host)
        => Assert.Equal(host, Assert.Single((await StartAsync(command)).Options.ListenPeerUrls).Host);

    [Theory]
    [InlineData("IMAGE --advertise-client-urls https://m:2379 --cert-file c", "https", "http")]
    [InlineData("ETCD_CERT_FILE=c ETCD_ADVERTISE_CLIENT_URLS=https://m:2379 IMAGE", "https", "http")]
    [InlineData("IMAGE --advertise-client-urls=https://proxy:2379", "http", "http")]
    [InlineData("IMAGE --initial-advertise-peer-urls=https://m:2380 --peer-cert-file=c", "http", "https")]
    [InlineData("IMAGE --initial-advertise-peer-urls=https://m:2380 --peer-auto-tls", "http", "https")]
    [InlineData("ETCD_AUTO_TLS=False IMAGE --advertise-client-urls=https://proxy:2379", "http", "http")]
    [InlineData("IMAGE --advertise-client-urls=https://proxy:2379 --auto-tls=false --cert-file=", "http", "http")]
    [InlineData("IMAGE --peer-cert-file=c", "http", "http")]
    public async Task Listener_has_tls_if_it_is_advertised_so_and_has_a_certificate(
        string command, string clients, string peers)
    {
        string advertised = peers == "http" ? " --initial-advertise-peer-urls=http://m:2380" : "";

        var variables = (await StartAsync(command + advertised)).Variables;

        Assert.Equal($"{clients}://0.0.0.0:2379", variables["ETCD_LISTEN_CLIENT_URLS"]);
        Assert.Equal($"{peers}://0.0.0.0:2380", variables["ETCD_LISTEN_PEER_URLS"]);
    }

    [Theory]
    [InlineData($"IMAGE /usr/local/bin/etcd {Urls}")]
    [InlineData($"IMAGE etcd {Urls}")]
    [InlineData($"etcd {Urls}")]
    public async Task Command_for_the_image_of_etcd_opens_no_other_listener(string command)
    {
        Started started = await StartAsync(command);

        Assert.Equal(Volume, started.Directory);
        Assert.Equal(Volume, started.Options.DataDirectory);
        Assert.Equal("http://10.0.0.1:2379 http://10.0.0.1:2379 http://localhost:2380", started.Urls);
    }

    [Theory]
    [InlineData("IMAGE")]
    [InlineData("IMAGE etcd")]
    [InlineData("etcd")]
    public async Task Data_in_the_default_directory_of_etcd_is_used_unless_the_volume_has_a_member_too(string command)
    {
        Directory.CreateDirectory(Path.Combine(Volume, "default.etcd", "member"));
        Started started = await StartAsync(command);
        Assert.Equal(Volume, started.Directory);
        Assert.DoesNotContain("ETCD_DATA_DIR", started.Variables.Keys);

        Directory.CreateDirectory(Path.Combine(Volume, "member"));
        Assert.Equal(Volume, (await StartAsync(command)).Options.DataDirectory);
    }

    [Theory]
    [InlineData("IMAGE --config-file YAML")]
    [InlineData("etcd --config-file=YAML")]
    [InlineData("ETCD_CONFIG_FILE=YAML IMAGE")]
    public async Task Config_file_keeps_the_data_in_the_volume_unless_it_names_a_directory(string command)
    {
        string file = Path.Combine(_root.Path, "etcd.yml");
        await File.WriteAllTextAsync(file, "name: m1");
        Started started = await StartAsync(command.Replace("YAML", file, StringComparison.Ordinal));
        Assert.Equal("/", started.Directory);
        Assert.Equal(Volume, started.Options.DataDirectory);

        string former = Directory.CreateDirectory(Path.Combine(Volume, "m1.etcd")).FullName;
        Assert.Equal(former, started.Options.DataDirectory);

        await File.WriteAllTextAsync(file, "data-dir: /data");
        Assert.Equal("/data", started.Options.DataDirectory);
    }

    [Theory]
    [InlineData("IMAGE --data-dir m1.data --wal-dir m1.wal")]
    [InlineData("ETCD_DATA_DIR=./m1.data ETCD_WAL_DIR=../m1.wal actor-etcd")]
    [InlineData("etcd --config-file YAML")]
    public async Task Relative_directories_are_in_the_volume(string command)
    {
        string file = Path.Combine(_root.Path, "etcd.yml");
        await File.WriteAllTextAsync(file, "data-dir: m1.data\nwal-dir: m1.wal");

        Started started = await StartAsync(command.Replace("YAML", file, StringComparison.Ordinal));

        Assert.Equal(Path.Combine(Volume, "m1.data"), started.Options.DataDirectory);
        Assert.Equal(Path.Combine(Volume, "m1.wal"), started.Options.WalDirectory);
    }

    [Theory]
    [InlineData("ETCD_DATA_DIR= IMAGE")]
    [InlineData("IMAGE --data-dir=")]
    [InlineData("IMAGE --data-dir .")]
    public async Task Empty_data_directory_is_the_volume(string command)
        => Assert.Equal(Volume, (await StartAsync(command)).Options.DataDirectory);

    [Theory]
    [InlineData("IMAGE --data-dir var/m1")]
    [InlineData("mkdir /var/lib/etcd/member; cd /usr; IMAGE --data-dir m1.data")]
    public async Task Relative_directory_that_may_be_in_another_mount_stays_there(string command)
        => Assert.DoesNotContain(Volume, (await StartAsync(command)).Options.DataDirectory, StringComparison.Ordinal);

    [Theory]
    [InlineData("IMAGE etcdctl put 'a b' '$c'", "etcdctl|put|a b|$c")]
    [InlineData("IMAGE /usr/local/bin/etcdutl version", "etcdutl|version")]
    [InlineData("IMAGE ctl get k", "actor-etcd|ctl|get|k")]
    [InlineData("IMAGE etcd gateway start", "actor-etcd|gateway|start")]
    [InlineData("IMAGE sh -c 'etcd --version'", "actor-etcd|--version")]
    public async Task Tool_gets_its_name_and_arguments(string command, string expected)
        => Assert.Equal(expected, string.Join('|', (await StartAsync(command)).Words));

    [Theory]
    [InlineData("IMAGE ctl snapshot save backup.db")]
    [InlineData("IMAGE recover --from backup.db --data-dir recovered")]
    [InlineData("IMAGE utl snapshot restore backup.db")]
    [InlineData("IMAGE etcdctl snapshot save backup.db")]
    public async Task Tool_writes_relative_paths_into_the_volume(string command)
        => Assert.Equal(Volume, (await StartAsync(command)).Directory);

    [Fact]
    public void Image_holds_the_published_program_and_declares_its_ports_and_volume()
    {
        Assert.Contains(Instructions, static line => line.StartsWith("RUN dotnet publish Host ", StringComparison.Ordinal) && line.EndsWith(" -o /out", StringComparison.Ordinal));
        Assert.Contains("COPY --from=build /out /opt/actor-etcd/lib", Instructions);
        Assert.Contains("COPY Host/packaging/entrypoint.sh /opt/actor-etcd/entrypoint.sh", Instructions);
        Assert.Contains("VOLUME /var/lib/etcd", Instructions);
        Assert.Contains("EXPOSE 2379 2380", Instructions);
        Assert.All(
            Instructions.Where(static line => line.StartsWith("FROM ", StringComparison.Ordinal)),
            static line => Assert.Contains($":{Environment.Version.Major}.{Environment.Version.Minor}", line, StringComparison.Ordinal));

        // A variable would conflict with kubeadm's flag for the same setting.
        Assert.DoesNotContain(Instructions, static line => line.StartsWith("ENV ", StringComparison.Ordinal));
    }

    private async Task<Started> StartAsync(string command)
    {
        if (!Directory.Exists(Relocated("/opt/actor-etcd")))
        {
            // The shell writes the scripts: a file that this process has open while it starts another cannot be executed.
            string program = """printf '%s\n' "$PWD" "${0##*/}" "$@" ""; env""";
            await ShellAsync(
                $"""
                mkdir -p /opt/actor-etcd/lib /usr/local/bin /var/lib/etcd
                test -x "$3"
                printf '%s' "$1" > /opt/actor-etcd/entrypoint.sh
                printf '#!/bin/sh\n%s' "$2" > /opt/actor-etcd/lib/actor-etcd
                chmod +x /opt/actor-etcd/entrypoint.sh /opt/actor-etcd/lib/actor-etcd
                {Assert.Single(Instructions, static line => line.Contains("ln -s", StringComparison.Ordinal))["RUN ".Length..]}
                """,
                Relocated(Repository.Read("Host/packaging/entrypoint.sh")),
                program,
                Path.Combine(Repository.Root, "Host/packaging/entrypoint.sh"));
        }

        string entry = Assert.Single(Instructions, static line => line.StartsWith("ENTRYPOINT ", StringComparison.Ordinal)).Split('"')[1];
        string[] parts = (await ShellAsync(command.Replace("IMAGE", entry, StringComparison.Ordinal))).Split("\n\n");
        string[] lines = parts[0].Split('\n');
        return new Started(
            lines[0],
            lines[1..],
            parts[1].Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], static pair => pair[1]));
    }

    private async Task<string> ShellAsync(string script, params string[] arguments)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-ec", Relocated(script), "sh", .. arguments]) { WorkingDirectory = "/", RedirectStandardOutput = true };
        start.Environment.Clear();
        start.Environment["PATH"] = Relocated("/usr/local/bin:/usr/bin:/bin");
        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    private string Relocated(string text) => ImagePath().Replace(text, path => _root.Path + path.Value);

    [GeneratedRegex("/opt/actor-etcd|/usr/local/bin|/var/lib/etcd")]
    private static partial Regex ImagePath();

    private sealed record Started(string Directory, string[] Words, Dictionary<string, string> Variables)
    {
        public ServerOptions Options => ServerOptionsReader.Read(FlagParser.Parse(ServerFlags.All, Words[1..], Variables, static warning => Assert.Fail(warning)));

        public string Urls => string.Join(' ', Options.ListenClientUrls.Concat(Options.AdvertiseClientUrls).Concat(Options.ListenPeerUrls));
    }
}
