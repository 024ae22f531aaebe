using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Wire;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>Until it has reached its source, a standby looks like any empty cluster. Only its later log tells them apart.</summary>
internal static class StandbyStart
{
    /// <summary>Whether the readable log after the checkpoint of an empty cluster makes it a standby.</summary>
    public static async Task<bool> IsInAsync(BackupArchive archive, BackupTimeline timeline, BackupBase checkpoint, CancellationToken cancellation)
    {
        try
        {
            await foreach (var entries in LogReader.ReadAsync(archive, timeline, checkpoint, cancellation))
            {
                if (entries.TakeWhile(static entry => entry.Point.Revision == 1).Any(static entry => NamesSource(entry.Entry)))
                {
                    return true;
                }

                if (entries is [.., { Point.Revision: > 1 }])
                {
                    break;
                }
            }
        }
        catch (BackupBrokenException)
        {
            // The state before the break is still one that the cluster had.
        }

        return false;
    }

    private static bool NamesSource(LogEntry entry)
    {
        try
        {
            return entry.Kind == EntryKind.Command && CommandCodec.Decode(entry.Data).Command is StandbyRequest.Source;
        }
        catch (MalformedMessageException)
        {
            return false;
        }
    }
}
