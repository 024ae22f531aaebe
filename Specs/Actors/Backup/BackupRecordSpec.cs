using ActorEtcd.Backup;
using ActorEtcd.Log;
using Xunit;

namespace ActorEtcd.Specs.Actors.Backup;

public sealed class BackupRecordSpec
{
    [Theory]
    [InlineData(-1500, 0)]
    [InlineData(999, 0)]
    [InlineData(1000, 1)]
    [InlineData(1001, 2)]
    [InlineData(60_900, 61)]
    [InlineData(125_000, 125)]
    [InlineData(125_001, null)]
    public void Lag_of_a_second_or_more_is_never_understated(int milliseconds, int? storedSeconds)
    {
        var record = new byte[BackupRecord.HeaderSize];
        var applied = new BackupPoint(default, DateTimeOffset.UnixEpoch);
        var entry = new LogEntry(1, 1, EntryKind.Command, default);

        BackupRecord.Write(record, entry, applied, isWrite: true, TimeSpan.FromMilliseconds(milliseconds));

        var earliest = storedSeconds is { } seconds ? applied.Time.AddSeconds(-seconds) : DateTimeOffset.MinValue;
        Assert.Equal(earliest, BackupRecord.EarliestOf(record));
    }
}
