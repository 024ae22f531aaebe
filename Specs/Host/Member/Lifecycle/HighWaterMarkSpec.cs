using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Specs.Persistence.Journal;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Lifecycle.MemoryMember;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Nothing that a member can itself leave behind falls short of the mark, unlike another WAL.</summary>
public sealed class HighWaterMarkSpec
{
    private const int NoSpace = 28;

    private readonly MemoryFileSystem _files = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Crash_at_any_step_of_open_rotation_and_close_is_not_corruption(bool diskFillsUp)
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        string draft = start.Directory.PathOf("metadata.json.tmp");
        int refused = 0;
        _files.Before = operation =>
        {
            if (diskFillsUp && start.Directory.Metadata!.Mark!.Wal.Files > 0
                && operation.StartsWith("write", StringComparison.Ordinal) && _files.Exists(draft))
            {
                refused++;
                throw new IOException("no space left on device", NoSpace);
            }
        };
        Assert.All(CrashesDuring(_files, () => Write(start, records: 7)), static crashed => Assert.Empty(Inspect(crashed).Fault));
        Assert.Equal(diskFillsUp, refused > 0);
    }

    /// <summary>The member has begun a new WAL while the volume of its former one was not mounted.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(7)]
    public void Former_wal_is_refused_after_any_crash_once_the_new_one_has_acknowledged_an_entry(int formerRecords)
    {
        var volume = new MemoryFileSystem();
        using MemberStart former = Start(volume, ExampleCluster.New);
        Write(former, formerRecords);
        using MemberStart start = Start(_files, ExampleCluster.New);

        // The second entry is written only after the first has been acknowledged.
        var crashes = CrashesDuring(_files, () => WriteLog(start, start.Entries))
            .FindAll(static crashed => Inspect(crashed).CommitIndex > 1);

        Assert.NotEmpty(crashes);
        Assert.All(crashes, crashed =>
        {
            PutWal(crashed, start, from: former);
            Assert.Equal(DirectoryCondition.Corrupt, Inspect(crashed).Condition);
        });
    }

    [Fact]
    public void Former_wal_is_refused_whatever_either_wal_has_written_and_trimmed()
    {
        int[] lengths = [1, 3, 4, 7, 10, 25];
        int[] sizes = [20, 250];
        Assert.All(
            from formerRecords in lengths
            from records in lengths
            from formerBytes in sizes
            select (formerRecords, records, formerBytes),
            static lives =>
            {
                var (volume, files) = (new MemoryFileSystem(), new MemoryFileSystem());
                using MemberStart former = Start(volume, ExampleCluster.New);
                using MemberStart start = Start(files, ExampleCluster.New);
                WriteAndTrim(former, lives.formerRecords, new string('f', lives.formerBytes));
                MemoryFileSystem crashed = WriteAndTrim(start, lives.records, new string('n', 250));
                Assert.Empty(Inspect(crashed).Fault);

                PutWal(crashed, start, from: former);

                Assert.Equal(DirectoryCondition.Corrupt, Inspect(crashed).Condition);
            });
    }

    [Fact]
    public void Wal_that_is_trimmed_past_a_mark_which_a_full_disk_has_held_back_is_intact()
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        string draft = start.Directory.PathOf("metadata.json.tmp");
        _files.Before = operation =>
        {
            bool isBeforeCheckpoint = !_files.Exists(start.Directory.SnapPath)
                || _files.List(start.Directory.SnapPath).Count == 0;
            if (isBeforeCheckpoint && start.Directory.Metadata!.Mark!.Wal.Files > 0
                && operation.StartsWith("write", StringComparison.Ordinal) && _files.Exists(draft))
            {
                throw new IOException("no space left on device", NoSpace);
            }
        };

        Assert.Empty(Inspect(WriteAndTrim(start, records: 7, new string('n', 250))).Fault);
    }

    /// <summary>Release 0.7.0 leaves this after rotations on a full disk.</summary>
    [Fact]
    public void Wal_that_an_earlier_release_has_trimmed_past_its_mark_is_intact()
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        MemoryFileSystem crashed = WriteAndTrim(start, records: 7, new string('n', 250));
        DataDirMetadata metadata = start.Directory.Metadata!;
        HighWaterMark behind = metadata.Mark! with { Wal = new(Files: 1, Records: 0, Crc: 0, ReservedBytes: 0) };

        Assert.Equal(DirectoryCondition.Corrupt, ConditionWith(behind));
        Assert.Equal(DirectoryCondition.Intact, ConditionWith(behind with { IsKept = false }));

        DirectoryCondition ConditionWith(HighWaterMark mark)
        {
            MetadataFile.Write(crashed, start.Directory.MemberPath, metadata with { Mark = mark });
            return Inspect(crashed).Condition;
        }
    }

    [Fact]
    public void Wal_that_the_first_release_continued_is_intact()
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        Write(start, records: 4);
        Assert.All(CrashesDuring(_files, () => Write(start, records: 7, keepsMark: false)), static crashed => Assert.Empty(Inspect(crashed).Fault));
    }

    [Fact]
    public void Wal_that_the_first_release_began_again_after_a_quarantine_is_intact()
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        Write(start, records: 7);
        Array.ForEach(DataFiles.Wal(start.Directory), _files.Delete);
        Write(start, records: 1, keepsMark: false);
        Assert.Equal(DirectoryCondition.Corrupt, Inspect(_files).Condition);

        DurableFiles.Replace(_files, Path.GetFullPath("/data/member/damaged-1/snap/checkpoint"), []);
        Assert.Equal(DirectoryCondition.Intact, Inspect(_files).Condition);
    }

    [Fact]
    public void Metadata_of_a_directory_restored_under_a_running_member_is_not_overwritten()
    {
        using MemberStart start = Start(_files, ExampleCluster.New);
        var restored = new DataDirMetadata(start.ClusterId, start.Self.Value, "a");
        MetadataFile.Write(_files, start.Directory.MemberPath, restored);
        Assert.Throws<IOException>(() => Write(start, records: 1));
        Assert.Equal(restored, MetadataFile.Read(_files, start.Directory.MemberPath));
    }

    private static void PutWal(MemoryFileSystem files, MemberStart member, MemberStart from)
    {
        Array.ForEach(DataFiles.Wal(member.Directory), files.Delete);
        foreach (string file in DataFiles.Wal(from.Directory))
        {
            DurableFiles.Replace(files, file, from.Directory.Files.ReadAll(file));
        }
    }
}
