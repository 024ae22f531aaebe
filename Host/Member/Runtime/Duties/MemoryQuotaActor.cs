using System.Globalization;
using System.Text;
using ActorEtcd.Alarms;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using Akka.Actor;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime.Duties;

/// <summary>
/// Remembers an extended memory quota, so that restarts do not extend it again and again. It writes within a turn, on
/// the blocking I/O dispatcher, so its stop waits for the write.
/// <code>
/// Due   saves the quota and stops, or waits until the quota is final
/// </code>
/// </summary>
internal sealed class MemoryQuotaActor(ILaunch launch, MemoryQuota quota) : UntypedActor, IWithTimers
{
    private const string FileName = "memory-quota";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ILaunch launch, MemoryQuota quota)
        => Akka.Actor.Props.Create(() => new MemoryQuotaActor(launch, quota));

    /// <summary>What an earlier launch has saved; 0 if there is nothing, or no number. It blocks.</summary>
    public static long ReadSaved(DataDirectory directory)
    {
        var path = directory.PathOf(FileName);
        return directory.Files.Exists(path)
            && long.TryParse(directory.Files.ReadAll(path), CultureInfo.InvariantCulture, out var bytes) ? bytes : 0;
    }

    protected override void PreStart() => Self.Tell(Due.Instance);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due when quota.TrySettle():
                SaveIfExtended();
                Context.Stop(Self);
                break;
            case Due:
                Timers.StartSingleTimer(Due.Instance, Due.Instance, Interval);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void SaveIfExtended()
    {
        try
        {
            if (quota.EnforcedBytes > quota.ConfiguredBytes && quota.ExtendedBytes != quota.EarlierBytes)
            {
                var (directory, text) = (launch.Start.Directory, $"{quota.ExtendedBytes}\n");
                DurableFiles.Replace(directory.Files, directory.PathOf(FileName), Encoding.ASCII.GetBytes(text));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            launch.Log(LogLevel.WarningLevel, $"the next start may extend the memory quota again: {failure.Message}");
        }
    }
}
