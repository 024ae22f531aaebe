using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Members;
using ActorEtcd.Specs.Host.Tools.Restore;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>What a founder finds in a backup that cluster 7 has written on another machine.</summary>
public sealed class BackupEvidenceSpec
{
    [Theory]
    [InlineData(7, 2, "http://b.invalid:2380", true)]
    [InlineData(8, 1, "http://localhost:2380", true)]
    [InlineData(8, 2, "http://a.invalid:2380", true)]
    [InlineData(8, 2, "http://b.invalid:2380", false)]
    [InlineData(8, 2, "http://localhost:2380", false)]
    [InlineData(8, 2, "http://0.0.0.0:2380", false)]
    public async Task Backup_is_evidence_if_it_has_the_cluster_the_member_or_its_peer_url(
        ulong cluster, ulong member, string own, bool isFound)
    {
        using var folder = new TempDir();
        using var backup = new ScriptedBackup(folder.Path)
        {
            Addresses =
            [
                new(1, "http://localhost:2380"), new(1, "http://0.0.0.0:2380"), new(1, "http://a.invalid:2380"),
            ],
        };
        await backup.CheckpointAsync();
        var self = new MemberId(member);
        var first = new StartDecision.Bootstrap(self, MemberTable.Of(cluster, [new(self, "", [own], [])]));

        string? url = await MemberBackup.FindAsync(new(new(null, folder.Path)), first, default);

        Assert.Equal(isFound, url is not null);
    }
}
