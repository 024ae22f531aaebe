using ActorEtcd.Specs.Processes.Repo;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Tools.Init;

/// <summary>A workstation whose clock is wrong.</summary>
public sealed partial class InitSpec
{
    [Theory]
    [InlineData("renew", -2)]
    [InlineData("renew", 400)]
    [InlineData("rotate trust,rotate issue", -30)]
    public async Task Certificates_of_a_wrong_clock_reach_no_host_until_they_are_renewed(string tasks, int daysAgo)
    {
        string installed = Path.Combine(_dir.Path, "a/etc/server.pem");
        Init("--member m1=a", daysAgo: 500);
        foreach (string task in tasks.Split(','))
        {
            await FollowAsync(Init(task, daysAgo));
        }

        Assert.False(File.Exists(installed));

        await FollowAsync(Init("renew"));

        Assert.Equal(Read("m1/server.pem"), await File.ReadAllTextAsync(installed));
        Assert.All(Certificates(), one => Assert.True(Admits("m1", one)));
    }

    private async Task<string> FollowAsync(string printed)
    {
        string programs = Directory.CreateDirectory(Path.Combine(_dir.Path, Path.GetRandomFileName())).FullName;
        PageCommandsSpec.LinkPrograms(programs);
        string standIns = Path.Combine(Repository.Root, "Specs/Repo/Runbooks/host");
        var commands = printed.Split('\n').Where(static line => line.StartsWith("    ", StringComparison.Ordinal));
        return await PageCommandsSpec.RunAsync(
            $"export HOSTS=$PWD PATH='{standIns}:{programs}':$PATH\n{string.Join('\n', commands)} || true", _dir.Path);
    }
}
