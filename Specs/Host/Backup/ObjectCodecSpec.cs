using System.Buffers.Binary;
using System.Text;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Specs.Host.Backup.Oracle;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

public sealed class ObjectCodecSpec
{
    private static readonly byte[] Content = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("a value that repeats ", 200)));
    private static readonly BackupKey Key = new("0123456789abcdef0123456789abcdef"u8);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Object_is_compressed_and_valid_only_whole_and_under_its_own_name(bool isEncrypted)
    {
        var key = isEncrypted ? Key : null;
        var stored = ObjectCodec.Encode("a", Content, key);
        Assert.True(stored.Length < Content.Length / 10);
        Assert.Equal(Content, ObjectCodec.Decode("a", [.. stored], key));
        Assert.Empty(ObjectCodec.Decode("a", ObjectCodec.Encode("a", [], key), key));
        Assert.Throws<BackupBrokenException>(() => ObjectCodec.Decode("b", [.. stored], key));
        for (var at = 0; at < stored.Length; at++)
        {
            byte[] flipped = [.. stored];
            flipped[at] ^= 1;
            Assert.Throws<BackupBrokenException>(() => ObjectCodec.Decode("a", flipped, key));
            Assert.Throws<BackupBrokenException>(() => ObjectCodec.Decode("a", stored[..at], key));
        }
    }

    [Fact]
    public void Encrypted_object_that_is_changed_or_renamed_with_a_matching_checksum_is_refused()
    {
        var stored = ObjectCodec.Encode("a", Content, Key);
        Assert.NotEqual(stored, ObjectCodec.Encode("a", Content, Key));
        Assert.Throws<BackupBrokenException>(() => ObjectCodec.Decode("b", WithChecksum("b", stored), Key));
        for (var at = 0; at < stored.Length - sizeof(uint); at++)
        {
            byte[] changed = [.. stored];
            changed[at] ^= 1;
            Assert.ThrowsAny<BackupException>(() => ObjectCodec.Decode("a", WithChecksum("a", changed), Key));
        }
    }

    [Fact]
    public void Object_of_a_newer_format_asks_for_a_newer_release()
    {
        var stored = ObjectCodec.Encode("a", Content, null);
        stored[4]++;
        var refusal = Assert.Throws<BackupUnreadableException>(() => ObjectCodec.Decode("a", WithChecksum("a", stored), null));
        Assert.Contains("newer release", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The file lists the objects that a server wrote for two puts. Never change it: add one for each new format.</summary>
    [Fact]
    public async Task Archive_of_format_1_stays_restorable()
    {
        using var archive = new BackupArchive(Stored("format-1.txt"), Key);
        var timeline = Assert.Single(await Replay.TimelinesAsync(archive));
        var (store, points) = await Replay.NewestAsync(archive, timeline);
        Assert.Equal((0, 2L, 3L, 2), (timeline.Problems.Length, points[0].Revision, points[^1].Revision, store.Store.View.KeyCount));
        Assert.Equal(2, (await RestoreAttempt.RunAsync(archive, timeline, new RestoreTarget(Time: points[^1].Time.AddTicks(-1)))).State?.Revision);
    }

    /// <summary>Revisions 4 and 5 were written while the target was down, and uploaded after a restart.</summary>
    [Theory]
    [InlineData(9, 2L)]
    [InlineData(17, null)]
    [InlineData(27, 6L)]
    [InlineData(59, 7L)]
    public async Task Archive_of_release_0_2_0_restores_to_every_time_that_it_knows(int second, long? revision)
    {
        using var archive = new BackupArchive(Stored("release-0.2.0.txt"), key: null);
        var timeline = Assert.Single(await Replay.TimelinesAsync(archive));
        var attempt = await RestoreAttempt.RunAsync(archive, timeline, new RestoreTarget(Time: new DateTimeOffset(2026, 12, 27, 4, 24, second, TimeSpan.Zero)));
        Assert.Equal((0, revision, revision is null), (timeline.Problems.Length, attempt.State?.Revision, attempt.Says("a revision from 3 to 5")));
    }

    /// <summary>Each release archived two puts, was restarted, and archived a third.</summary>
    [Theory]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    public async Task Archive_of_a_release_without_nonces_restores_each_revision(string release)
    {
        using var archive = new BackupArchive(Stored($"release-{release}.txt"), key: null);
        var timeline = Assert.Single(await Replay.TimelinesAsync(archive));
        Assert.True(timeline is { Terms: null, Incident: null, Addresses: [], Problems: [], Slices.Length: 2 });
        Assert.Equal(3, (await Replay.NewestAsync(archive, timeline)).Store.Store.View.KeyCount);
        for (var revision = 2L; revision <= 4; revision++)
        {
            var attempt = await RestoreAttempt.RunAsync(archive, timeline, new RestoreTarget(revision));
            Assert.Equal(revision, attempt.State?.Revision);
        }
    }

    [Fact]
    public void Key_file_may_have_white_space_around_a_text_and_must_be_long_enough()
    {
        using var dir = new TempDir();
        var path = Path.Combine(dir.Path, "the key");
        Assert.Contains(path, Assert.Throws<BackupException>(() => BackupKey.Load(path)).Message, StringComparison.Ordinal);
        File.WriteAllText(path, " 0123456789abcdef0123456789abcdef\r\n");
        Assert.Equal(Key.Id, BackupKey.Load(path).Id);

        byte[] binary = [(byte)'\n', .. Enumerable.Repeat((byte)0xff, 30), (byte)' '];
        File.WriteAllBytes(path, binary);
        Assert.Equal(new BackupKey(binary).Id, BackupKey.Load(path).Id);

        File.WriteAllText(path, "hunter2\n");
        Assert.DoesNotContain("hunter2", Assert.Throws<BackupException>(() => BackupKey.Load(path)).Message, StringComparison.Ordinal);
    }

    private static MemoryTarget Stored(string file)
    {
        var target = new MemoryTarget();
        foreach (var line in Repository.Lines($"Specs/Host/Backup/{file}"))
        {
            target.Objects[line.Split(' ')[0]] = Convert.FromBase64String(line.Split(' ')[1]);
        }

        return target;
    }

    private static byte[] WithChecksum(string name, byte[] stored)
    {
        byte[] copy = [.. stored];
        BinaryPrimitives.WriteUInt32LittleEndian(copy.AsSpan(^4), Crc32C.Append(Crc32C.Compute(Encoding.UTF8.GetBytes(name)), copy.AsSpan(..^4)));
        return copy;
    }
}
