using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools;

public sealed class MissingOpenSslSpec
{
    private const string Hide = """
        unset LD_LIBRARY_PATH
        for file in $(/sbin/ldconfig -p | sed -n 's/.*libssl\.so.* => //p'); do mount --bind /dev/null $file; done
        """;

    [Theory]
    [InlineData("ctl --endpoints https://127.0.0.1:PORT get k")]
    [InlineData("ctl --endpoints 127.0.0.1:PORT --insecure-transport=false get k")]
    [InlineData("utl snapshot restore s.db --data-dir restored")]
    [InlineData("init --member m1=127.0.0.1 --out cluster")]
    [InlineData("grpc-proxy start --endpoints 127.0.0.1:PORT --listen-addr 127.0.0.1:PORT")]
    [InlineData("bench put --endpoints https://127.0.0.1:PORT")]
    [InlineData("dashboard --endpoints https://127.0.0.1:PORT --listen-addr 127.0.0.1:PORT")]
    [InlineData("demo --port PORT", 2)]
    [InlineData("diagnose --endpoints https://127.0.0.1:PORT", CtlExit.BadArguments)]
    [InlineData("recover --from s.db --data-dir recovered")]
    [InlineData("utl backup list file:///backup --backup-key-file key")]
    public async Task Tool_that_needs_the_library_names_it(string command, int expectedExit = CtlExit.Error)
    {
        var (exitCode, errors) = await RunAsync(command);

        Assert.EndsWith("OpenSSL is missing; install OpenSSL 3 (libssl.so.3)\n", errors, StringComparison.Ordinal);
        Assert.Equal(expectedExit, exitCode);
    }

    [Fact]
    public async Task Ctl_of_the_v2_api_names_the_library()
    {
        var (_, errors) = await RunAsync("ctl --endpoints https://127.0.0.1:PORT get k", api: "2");

        Assert.Contains("OpenSSL is missing", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unencrypted_backup_is_still_read()
    {
        var (_, errors) = await RunAsync("utl backup list file:///nowhere");

        Assert.Contains("that its volume is mounted", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ctl_in_clear_text_still_dials()
    {
        var (_, errors) = await RunAsync("ctl --endpoints 127.0.0.1:PORT --command-timeout 1s get k");

        Assert.Contains("deadline exceeded", errors, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Errors)> RunAsync(string command, string api = "3")
    {
        using var dir = new TempDir();
        var arguments = command.Replace("PORT", $"{FreePorts.Next()}", StringComparison.Ordinal).Split(' ');
        var start = OwnMounts.Program(Hide, arguments);
        start.WorkingDirectory = dir.Path;
        start.Environment["ETCDCTL_API"] = api;
        return await OwnMounts.RunAsync(start);
    }
}
