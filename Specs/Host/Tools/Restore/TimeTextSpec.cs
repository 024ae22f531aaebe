using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Tools.Restore;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Restore;

/// <summary>The spellings of <c>--to-time</c>.</summary>
public sealed class TimeTextSpec
{
    private static readonly DateTimeOffset Now = new(2026, 3, 2, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("2026-03-01T14:30:00Z", "2026-03-01T14:30:00Z")]
    [InlineData(" 2026-03-01t14:30:05z ", "2026-03-01T14:30:05Z")]
    [InlineData("2026-03-01T15:30:00+01:00", "2026-03-01T14:30:00Z")]
    [InlineData("2026-03-01 20:00 +0530", "2026-03-01T14:30:00Z")]
    [InlineData("2026-03-01T11:00:00-03:30", "2026-03-01T14:30:00Z")]
    [InlineData("2026-03-01 06:30:00-08", "2026-03-01T14:30:00Z")]
    [InlineData("2026-03-01 14:30:00 UTC", "2026-03-01T14:30:00Z")]
    [InlineData("2026-03-01 15:30:00.25 +0100 CET", "2026-03-01T14:30:00.25Z")]
    [InlineData("2026-03-01T14:30:00,123456789+00:00", "2026-03-01T14:30:00.1234567Z")]
    public void Time_with_a_zone_is_the_same_instant_everywhere(string text, string utc)
    {
        var (time, isRelative) = TimeText.Parse(text, Now);
        Assert.Equal((utc, false), (TimeText.Of(time), isRelative));
        Assert.Equal(time, TimeText.Parse(utc, Now).Time);
    }

    [Theory]
    [InlineData("10m ago", 600)]
    [InlineData("-10m", 600)]
    [InlineData("1H 30M AGO", 5400)]
    [InlineData("1.5s", 1.5)]
    [InlineData("2d", 172_800)]
    [InlineData("1d12h ago", 129_600)]
    public void Age_counts_back_from_now(string text, double seconds) => Assert.Equal((Now.AddSeconds(-seconds), true), TimeText.Parse(text, Now));

    [Theory]
    [InlineData("2026-03-01T14:30:00", "write 2026-03-01T14:30:00Z for UTC")]
    [InlineData("2026-03-01 14:30 CST", "ambiguous")]
    [InlineData("2026-03-01", "expected a date, time and zone")]
    [InlineData("14:30", "expected a date, time and zone")]
    [InlineData("03/01/2026 14:30 Z", "expected a date, time and zone")]
    [InlineData("600", "expected a date, time and zone")]
    [InlineData("+10m", "expected a date, time and zone")]
    [InlineData("ago", "expected a date, time and zone")]
    [InlineData("", "expected a date, time and zone")]
    [InlineData("2026-02-30T14:30:00Z", "no such date")]
    [InlineData("2026-03-01T14:30:00+25:00", "no such date")]
    [InlineData("2026-03-02T13:00:00Z", "in the future")]
    [InlineData("99999d", "before 1970")]
    public void Ambiguous_or_impossible_time_is_refused(string text, string reason)
        => Assert.Contains(reason, Assert.Throws<CtlException>(() => TimeText.Parse(text, Now)).Message, StringComparison.Ordinal);
}
