using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Store;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>The outcome of the tools' own restore, into memory.</summary>
/// <param name="State">Null if it refused.</param>
/// <param name="Said">Its warnings and its refusal.</param>
/// <param name="Offered">The revision that the refusal offers instead.</param>
internal sealed record RestoreAttempt(TrueState? State, string Said, long? Offered)
{
    public static async Task<RestoreAttempt> RunAsync(BackupArchive archive, BackupTimeline timeline, RestoreTarget target)
    {
        List<string> said = [];
        try
        {
            var (applier, point) = await ReplayAsync(archive, timeline, target, new RestoreProgress(said.Add));
            return new RestoreAttempt(TrueState.Of(applier, point.Position, point.Time, point.Time), string.Join('\n', said), null);
        }
        catch (NotRestorableException refusal)
        {
            return new RestoreAttempt(null, refusal.Message, refusal.LastRestorable?.Revision);
        }
    }

    public static Task<RestoredState> ReplayAsync(BackupArchive archive, BackupTimeline timeline, RestoreTarget target, RestoreProgress progress)
    {
        var import = new StateImport(new MemorySegmentStorage(), static _ => { }) { Settings = new StoreSettings { SegmentCapacity = 4096 } };
        return new BackupReplay(archive, timeline, import, progress).RestoreAsync(target, default);
    }

    public bool Says(string text) => Said.Contains(text, StringComparison.Ordinal);

    public override string ToString() => State is null ? $"refused: {Said}" : $"gave revision {State.Revision} (entry {State.Index}) and said: {Said}";
}
