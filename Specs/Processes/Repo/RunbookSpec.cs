using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Repo;

/// <summary>The runbooks of the operating pages; <c>Runbooks/run.sh</c> checks them.</summary>
public sealed class RunbookSpec
{
    [Theory]
    [InlineData("backup")]
    [InlineData("migration")]
    [LongInlineData("disaster")]
    [LongInlineData("quorum")]
    [LongInlineData("growth")]
    [LongInlineData("incident")]
    [LongInlineData("declared")]
    public async Task Runbook_on_three_hosts_prints_what_its_page_expects(string runbook)
    {
        using var directory = new TempDir();
        PageCommandsSpec.LinkPrograms(Directory.CreateDirectory(Path.Combine(directory.Path, "bin")).FullName);
        string script = Path.Combine(Repository.Root, "Specs/Repo/Runbooks/run.sh");

        // Unlike a kill, this timeout lets the script stop its members and print their logs.
        await PageCommandsSpec.RunAsync($"timeout 280 '{script}' {runbook} {FreePorts.Consecutive(2)}", directory.Path);
    }
}
