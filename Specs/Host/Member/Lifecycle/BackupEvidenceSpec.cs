using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>What a founder finds in a backup that cluster 7 has written on another machine.</summary>
public sealed class BackupEvidenceSpec
{
    [Theory]
    [InlineData(7, "http://b.invalid:2379", true)]
    [InlineData(8, "http://a.invalid:2379", true)]
    [InlineData(8, "http://b.invalid:2379", false)]
    [InlineData(8, "http://localhost:2380", false)]
    public async Task Backup_is_evidence_if_it_has_the_cluster_or_an_address(ulong cluster, string own, bool isFound)
    {
        using var folder = new TempDir();
        using var backup = new ScriptedBackup(folder.Path)
        {
            Addresses = [new(1, "http://localhost:2380"), new(1, "http://a.invalid:2379")],
        };
        await backup.CheckpointAsync();

        string? url = await MemberBackup.FindAsync(new(new(null, folder.Path)), cluster, [own], default);

        Assert.Equal(isFound, url is not null);
    }
}
