using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>What a founder finds in a backup that member 1 of cluster 7 has written.</summary>
public sealed class BackupEvidenceSpec
{
    [Theory]
    [InlineData(7, 2, true)]
    [InlineData(8, 1, true)]
    [InlineData(8, 2, false)]
    public async Task Backup_is_evidence_if_it_has_the_cluster_or_the_member(ulong cluster, ulong self, bool isFound)
    {
        using var folder = new TempDir();
        using var backup = new ScriptedBackup(folder.Path);
        await backup.CheckpointAsync();
        var first = new StartDecision.Bootstrap(new MemberId(self), MemberTable.Of(cluster, []));

        string? url = await MemberBackup.FindAsync(new BackupSettings(new(null, folder.Path)), first, default);

        Assert.Equal(isFound, url is not null);
    }
}
