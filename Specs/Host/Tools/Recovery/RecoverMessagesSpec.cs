using System.Text.RegularExpressions;
using ActorEtcd.Host.Tools.Recovery;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary><c>recover</c> shares its readers with other commands, whose flags it must not recommend.</summary>
public sealed partial class RecoverMessagesSpec
{
    private static readonly string[] Folders =
    [
        "Host/Tools/Recovery", "Host/Tools/Restore", "Host/Backup/Format", "Host/Backup/Reading",
        "Persistence/Salvage", "Persistence/EtcdData",
    ];

    [Fact]
    public void Flag_in_a_message_is_one_of_recover_unless_the_message_names_another_command()
    {
        var known = RecoverFlags.Recover.Concat(RecoverFlags.Install).Select(static flag => $"--{flag.Name}");
        (string File, string Flag)[] named =
        [
            .. from file in Folders.SelectMany(static folder => Repository.Files(folder, ".cs"))
               where !file.Contains("/Undo/", StringComparison.Ordinal)
               from line in Repository.Lines(file)
               where line.Contains('"', StringComparison.Ordinal)
               from Match flag in Flag().Matches(OtherCommand().Replace(line, ""))
               select (file, flag.Value),
        ];
        Assert.NotEmpty(named);
        Assert.All(named, one => Assert.Contains(one.Flag, known.Append("--help")));
    }

    [GeneratedRegex("--[a-z][a-z-]+")]
    private static partial Regex Flag();

    [GeneratedRegex("""([`'"])(etcdutl|etcdctl|systemctl) .*?\1""")]
    private static partial Regex OtherCommand();
}
