using System.Globalization;
using System.Text;
using ActorEtcd.Alarms;
using ActorEtcd.Persistence.Files;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <content>Remembers an extended memory quota, so that restarts do not extend it again and again.</content>
internal sealed partial class MemberLaunch
{
    private string MemoryQuotaFile => member.Start.Directory.PathOf("memory-quota");

    private long ReadMemoryQuota() => File.Exists(MemoryQuotaFile)
        && long.TryParse(File.ReadAllText(MemoryQuotaFile), CultureInfo.InvariantCulture, out var bytes) ? bytes : 0;

    private async Task SaveMemoryQuotaAsync(MemoryQuota quota)
    {
        while (!quota.TrySettle())
        {
            await Task.Delay(UpkeepInterval, _time, _stopping.Token).ConfigureAwait(false);
        }

        try
        {
            if (quota.EnforcedBytes > quota.ConfiguredBytes && quota.ExtendedBytes != quota.EarlierBytes)
            {
                DurableFiles.Replace(MemoryQuotaFile, Encoding.ASCII.GetBytes($"{quota.ExtendedBytes}\n"));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            member.Log(LogLevel.WarningLevel, $"the next start may extend the memory quota again: {failure.Message}");
        }
    }
}
