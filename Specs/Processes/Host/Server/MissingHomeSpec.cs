using System.Diagnostics;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

public sealed class MissingHomeSpec
{
    [Fact]
    public async Task Server_of_a_user_without_a_home_directory_serves_tls()
    {
        using var node = new Node();
        ProcessStartInfo program = ActorEtcdProcess.Executable();
        var stranger = new ProcessStartInfo("env", ["-u", "HOME", "unshare", "--user", "--map-user=54321", program.FileName, .. program.ArgumentList]);
        string[] arguments = [.. node.Arguments("--auto-tls").Select(argument => argument.Replace(node.ClientUrl, $"https://127.0.0.1:{node.ClientPort}", StringComparison.Ordinal))];
        await using ServerRun run = await ServerRun.ServingAsync(stranger, arguments, workingDirectory: null);
        Assert.Equal(0, await run.EndAsync());
    }
}
