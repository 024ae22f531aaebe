using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Persistence.Journal;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.ExampleCluster;
using static ActorEtcd.Specs.Host.Member.Lifecycle.MemoryMember;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>The verdict on each kind of data directory, and what else a start learns from it.</summary>
public sealed class DirectoryInspectorSpec
{
    private static readonly string Members = PathOf("members");
    private static readonly string Metadata = PathOf("metadata.json");
    private static readonly string Database = PathOf("snap/db");

    private static readonly StartupSettings Alone = New with
    {
        InitialCluster = New.InitialCluster.Take(1).ToDictionary(),
    };

    private readonly MemoryFileSystem _files = new();

    [Fact]
    public void Intact_directory_gives_its_identity_and_what_its_log_has()
    {
        using MemberStart start = Start(_files, New);
        Assert.False(Inspect(_files).HasEntries);

        WriteLog(start, start.Entries);

        DirectoryState state = Inspect(_files);
        Assert.Equal((DirectoryCondition.Intact, true, 3L), (state.Condition, state.HasEntries, state.CommitIndex));
        Assert.Equal((ClusterId, A.Id, "a"), (state.ClusterId, state.Self, state.Name));
    }

    [Fact]
    public void Log_that_a_checkpoint_covers_has_entries()
    {
        using MemberStart start = Run(New);
        WriteCheckpoint(start, StoreManifest.Empty);

        Assert.True(Inspect(_files) is { Condition: DirectoryCondition.Intact, HasEntries: true });
    }

    [Fact]
    public void Directory_without_metadata_and_members_takes_its_identity_from_the_wal()
    {
        Run(New).Dispose();
        _files.Delete(Metadata);
        _files.Delete(Members);

        DirectoryState state = Inspect(_files);
        Assert.Equal((DirectoryCondition.Corrupt, ClusterId, A.Id), (state.Condition, state.ClusterId, state.Self));
    }

    [Theory]
    [InlineData(false, "", false)]
    [InlineData(false, "a", true)]
    [InlineData(true, "", true)]
    public void Members_file_alone_is_a_remnant_unless_a_bootstrap_has_left_it(bool hasJoined, string name, bool isUsed)
    {
        using var data = DataDirectory.Lock(_files, New.DataDirectory);
        var members = MemberTable.Of(ClusterId, [A with { Name = name }]);
        new MembersFile(hasJoined, members, members).Write(data);

        DirectoryState state = Inspect(_files);
        Assert.Equal(isUsed ? DirectoryCondition.Remnants : DirectoryCondition.Empty, state.Condition);
        Assert.Equal((isUsed ? ClusterId : (ulong?)null, isUsed), (state.ClusterId, state.Known is not null));
    }

    [Theory]
    [InlineData("lost-log", nameof(DirectoryCondition.Remnants))]
    [InlineData("incarnations", nameof(DirectoryCondition.Remnants))]
    [InlineData("members", nameof(DirectoryCondition.Remnants))]
    [InlineData("metadata.json", nameof(DirectoryCondition.Corrupt))]
    public void Directory_with_one_unreadable_file_of_a_member_is_not_empty(string file, string condition)
    {
        DurableFiles.Replace(_files, PathOf(file), "x"u8);

        Assert.Equal(condition, Inspect(_files).Condition.ToString());
    }

    [Fact]
    public void Members_file_of_another_cluster_is_corruption_and_names_no_peers()
    {
        using MemberStart start = Run(New);
        var others = MemberTable.Of(ClusterId + 1, [A, B, C]);
        new MembersFile(HasJoined: false, others, others).Write(start.Directory);

        Assert.True(Inspect(_files) is { Condition: DirectoryCondition.Corrupt, Known: null });
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(0, 1)]
    public void Wal_of_another_cluster_or_member_is_foreign(ulong clusterOffset, ulong memberOffset)
    {
        using MemberStart start = Run(New);
        start.Directory.UpdateMetadata(
            metadata => metadata with { ClusterId = ClusterId + clusterOffset, MemberId = A.Id.Value + memberOffset });

        DirectoryState state = Inspect(_files);
        Assert.Equal((DirectoryCondition.Foreign, A.Id.Value + memberOffset), (state.Condition, state.Self.Value));
        Assert.Equal(ClusterId + clusterOffset, state.ClusterId);
        Assert.Contains("does not match metadata.json", state.Fault, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Log_may_be_elsewhere_only_if_it_has_no_file(bool isMissing)
    {
        using MemberStart start = Run(New);
        Write(start, records: 7);
        Array.ForEach([.. DataFiles.Wal(start.Directory).Order().Skip(isMissing ? 0 : 1)], _files.Delete);

        DirectoryState state = Inspect(_files);
        Assert.Equal((DirectoryCondition.Corrupt, isMissing), (state.Condition, state.MayHaveWalElsewhere));
    }

    [Fact]
    public void Quarantine_that_has_moved_nothing_yet_is_still_corruption()
    {
        Run(New).Dispose();
        DurableFiles.Replace(_files, PathOf("damaged-1/in-progress"), "bad file"u8);

        Assert.Equal(DirectoryCondition.Corrupt, Inspect(_files).Condition);
    }

    [Fact]
    public void Incarnations_of_another_directory_do_not_count()
    {
        using MemberStart start = Run(New);
        IncarnationFile.MarkForked(start.Directory);
        Assert.True(Inspect(_files).IsForked);

        start.Directory.UpdateMetadata(static metadata => metadata with { DirectoryId = metadata.DirectoryId + 1 });

        Assert.True(Inspect(_files) is { IsForked: false, Incarnations: null });
    }

    [Fact]
    public void Saved_snapshot_beside_the_data_is_foreign()
    {
        Run(New).Dispose();
        DurableFiles.Replace(_files, Database, new byte[4096 + 32]);

        Assert.Equal(DirectoryCondition.Foreign, Inspect(_files).Condition);
    }

    [Fact]
    public void Database_that_etcd_has_left_is_ignored_and_gets_a_name_of_its_own()
    {
        using MemberStart start = Run(New);
        Assert.Null(EtcdLeftover.Rename(start.Directory));
        DurableFiles.Replace(_files, $"{Database}.ignored-1", []);
        DurableFiles.Replace(_files, Database, new byte[4096]);
        Assert.Equal(DirectoryCondition.Intact, Inspect(_files).Condition);

        Assert.Equal($"{Database}.ignored-2", EtcdLeftover.Rename(start.Directory));

        Assert.False(_files.DurableCopy().Exists(Database));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Renamed_files_are_blamed_on_etcd_only_in_a_corrupt_directory_with_its_database(
        bool isCorrupt, bool hasDatabase)
    {
        using MemberStart start = Run(New);
        string checkpoint = WriteCheckpoint(start, StoreManifest.Empty);
        _files.Rename(checkpoint, checkpoint + EtcdRepairs.Suffix);
        DurableFiles.Replace(_files, hasDatabase ? Database : $"{Database}.old", new byte[4096]);
        if (isCorrupt)
        {
            _files.Delete(Members);
        }

        Assert.Equal(isCorrupt && hasDatabase ? 1 : 0, Inspect(_files).RenamedByEtcd.Count);
    }

    // The store begins at revision 1, and each of the log's entries can add one.
    [Theory]
    [InlineData(1, 2, false, false)]
    [InlineData(1, 3, false, true)]
    [InlineData(1, 3, true, false)]
    [InlineData(3, 9, false, false)]
    public void Record_beyond_the_log_is_corruption_only_if_no_peer_can_have_it(
        int members, long revision, bool hasLostLog, bool isCorrupt)
    {
        using MemberStart start = Run(members == 1 ? Alone : New);
        WriteRecord(revision);
        if (hasLostLog)
        {
            start.Directory.MarkLogLost("rolled back");
        }

        Assert.Equal(isCorrupt ? DirectoryCondition.Corrupt : DirectoryCondition.Intact, Inspect(_files).Condition);
    }

    [Fact]
    public void Missing_segment_is_repairable_and_unnoticed_if_segments_are_left_unread()
    {
        using MemberStart start = Run(New);
        WriteCheckpoint(start, new StoreManifest(2, -1, 0, [new SegmentInfo(1, 2, 2, 100, 0, 1, 1, 84, true)]));

        Assert.Equal(DirectoryCondition.Repairable, Inspect(_files).Condition);
        Assert.Equal(
            DirectoryCondition.Intact, DirectoryInspector.Inspect(start.Directory, hasSegmentFiles: false).Condition);
    }

    [Fact]
    public void Record_beyond_the_log_is_no_corruption_if_only_the_checkpoint_names_a_peer()
    {
        using MemberStart start = Run(New);
        WriteCheckpoint(start, StoreManifest.Empty);
        (start.Members with { Known = MemberTable.Of(ClusterId, [A]) }).Write(start.Directory);
        WriteRecord(revision: 9);

        Assert.Equal(DirectoryCondition.Intact, Inspect(_files).Condition);
    }

    [Fact]
    public void Lost_segment_whose_records_are_all_compacted_needs_no_repair()
    {
        // The proof reads the segment from the real disk.
        using var directory = new TempDir();
        using MemberStart start = Run(New with { DataDirectory = directory.Path });
        Directory.CreateDirectory(start.Directory.SegmentsPath);
        File.WriteAllBytes(Path.Combine(start.Directory.SegmentsPath, "0000000000000001.seg"), []);
        var store = new StoreManifest(5, 5, 0, [new SegmentInfo(1, 2, 2, 100, 0, 1, 0, 0, true)]);
        WriteCheckpoint(start, store with { IndexDigest = IndexDigest.Empty });

        Assert.Equal(DirectoryCondition.Intact, DirectoryInspector.Inspect(start.Directory).Condition);
    }

    [Fact]
    public void Missing_permission_is_no_corruption()
    {
        using MemberStart start = Run(New);
        _files.BeforeOpen = static path => _ = path == Members ? throw new UnauthorizedAccessException(path) : 0;

        Assert.Throws<UnauthorizedAccessException>(() => DirectoryInspector.Inspect(start.Directory));
    }

    [Fact]
    public void Cluster_of_one_is_new_only_while_it_lists_this_member_without_a_name()
    {
        Run(Alone).Dispose();
        DirectoryState fresh = Inspect(_files);

        Assert.True(fresh.IsNewClusterOfOne);
        DirectoryState[] others =
        [
            fresh with { Known = null },
            fresh with { Known = MemberTable.Of(ClusterId, [A]) },
            fresh with { Self = B.Id },
        ];
        Assert.DoesNotContain(others, static other => other.IsNewClusterOfOne);
    }

    [Fact]
    public void Member_was_always_alone_only_if_it_has_its_log_and_knows_no_id_but_its_own()
    {
        Run(Alone).Dispose();
        DirectoryState alone = Inspect(_files);

        Assert.True(alone.WasAlwaysAlone);
        DirectoryState[] others =
        [
            alone with { HasLostLog = true },
            alone with { Known = null },
            alone with { Known = alone.Known! with { Removed = [B.Id] } },
            alone with { Self = B.Id },
        ];
        Assert.DoesNotContain(others, static other => other.WasAlwaysAlone);
    }

    private MemberStart Run(StartupSettings settings)
    {
        MemberStart start = Start(_files, settings);
        WriteLog(start, start.Entries);
        return start;
    }

    private void WriteRecord(long revision)
    {
        var segment = new byte[Segment.HeaderSize + RecordFrame.HeaderSize + 8];
        RecordFrame.Complete(segment.AsSpan(Segment.HeaderSize), revision, sub: 0, tombstone: false);
        DurableFiles.Replace(_files, PathOf("segments/0000000000000001.seg"), segment);
    }
}
