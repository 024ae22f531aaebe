using System.Globalization;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The retention of automatic compaction. At most one of the two values is set.</summary>
internal sealed record AutoCompaction(TimeSpan? Period, long? Revisions, bool NearQuota = true)
{
    private const NumberStyles Signed = NumberStyles.AllowLeadingSign;

    public static readonly AutoCompaction Default = new(null, null);

    /// <summary>An explicit retention of 0, which keeps everything as in etcd.</summary>
    public static readonly AutoCompaction Off = new(null, null, NearQuota: false);

    /// <exception cref="ConfigException">The mode or the retention is invalid.</exception>
    public static AutoCompaction Parse(string mode, string retention)
    {
        switch (mode)
        {
            case "" or "periodic" or "revision" when retention.Length == 0:
                return Default;
            case "" or "periodic":
                if (long.TryParse(retention, Signed, CultureInfo.InvariantCulture, out var hours)
                    && hours >= 0 && hours <= TimeSpan.MaxValue.TotalHours)
                {
                    return hours == 0 ? Off : new AutoCompaction(TimeSpan.FromHours(hours), null);
                }

                return GoDuration.TryParse(retention, out var period) && period >= TimeSpan.Zero
                    ? period == TimeSpan.Zero ? Off : new AutoCompaction(period, null)
                    : throw new ConfigException($"error parsing CompactionRetention: time: invalid duration \"{retention}\"");
            case "revision" when GoDuration.TryParse(retention, out var time) && time >= TimeSpan.Zero:
                // etcd keeps as many revisions as the time has nanoseconds, and so never compacts.
                return time == TimeSpan.Zero ? Off : Default;
            case "revision":
                return long.TryParse(retention, Signed, CultureInfo.InvariantCulture, out var revisions)
                    && revisions >= 0
                    ? revisions == 0 ? Off : new AutoCompaction(null, revisions)
                    : throw new ConfigException($"error parsing CompactionRetention: \"{retention}\" is not a valid number of revisions");
            default:
                throw new ConfigException($"unknown auto-compaction-mode \"{mode}\": expected periodic or revision");
        }
    }
}
