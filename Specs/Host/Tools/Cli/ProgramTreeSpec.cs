using System.Text.RegularExpressions;
using ActorEtcd.Host.Tools.Cli;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Init;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Cli;

public sealed class ProgramTreeSpec
{
    [Theory]
    [InlineData("", "bench completion ctl dashboard demo diagnose gateway grpc-proxy init recover utl")]
    [InlineData("bench ", "lease lease-grant put range ready txn watch watch-latency")]
    [InlineData("bench --conn", "--conns")]
    [InlineData("completion ", "bash fish powershell zsh")]
    [InlineData("dashboard --endp", "--endpoints")]
    [InlineData("demo --p", "--pair --port")]
    [InlineData("gateway start --retry", "--retry-delay")]
    [InlineData("init ", "client install member old-member pack proxy renew replace revoke rotate standby")]
    [InlineData("init install --con", "--config-dir")]
    [InlineData("recover ", "check install")]
    [InlineData("recover --fr", "--from")]
    [InlineData("recover check --con", "--config-dir")]
    [InlineData("utl ", "backup completion defrag hashkv migrate snapshot version")]
    [InlineData("utl backup ", "accept list release restore undo verify")]
    public void Completion_offers_the_released_words(string line, string expected)
        => Assert.Equal(expected, string.Join(' ', Offered(line)));

    [Fact]
    public void Help_of_the_program_names_what_completion_offers()
        => Assert.Equal(Offered(""), Named(ProgramTree.HelpText(), "^  actor-etcd "));

    [Fact]
    public void Help_of_init_names_what_completion_offers()
        => Assert.Equal(Offered("init "), Named(InitCommand.Run([], DateTimeOffset.UnixEpoch), "actor-etcd init "));

    [Theory]
    [InlineData("")]
    [InlineData("--name ctl")]
    [InlineData("dem")]
    public void Words_that_name_no_tool_are_left_to_the_server(string line)
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        Assert.True(ProgramTree.RunAsync("actor-etcd", words) is null);
    }

    private static IEnumerable<string> Offered(string line) => Completer.Lines(ProgramTree.Root(), line.Split(' '))
        .Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static candidate => candidate.Split('\t')[0])
        .Order(StringComparer.Ordinal);

    private static IEnumerable<string> Named(string help, string before)
        => Regex.Matches(help, before + "([a-z][a-z-]*)", RegexOptions.Multiline)
            .Select(static match => match.Groups[1].Value)
            .Distinct()
            .Order(StringComparer.Ordinal);
}
