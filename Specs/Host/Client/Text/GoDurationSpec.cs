using ActorEtcd.Host.Client.Text;
using Xunit;

namespace ActorEtcd.Specs.Host.Client.Text;

public sealed class GoDurationSpec
{
    [Theory]
    [InlineData("0", 0L, 0L)]
    [InlineData("1h30m", 5_400_000_000, 5_400_000_000)]
    [InlineData(".5s2ms", 502_000L, 502_000L)]
    [InlineData("1us1\u00b5s1\u03bcs1000ns", 4L, 4L)]
    [InlineData("-1.5s", -1_500_000L, null)]
    [InlineData("+1s", 1_000_000L, null)]
    [InlineData("1s0", 1_000_000L, null)]
    [InlineData("100000000h100000000h100000000h", null, int.MaxValue * 1_000_000L)]
    [InlineData("", null, null)]
    [InlineData("-", null, null)]
    [InlineData("1", null, null)]
    [InlineData("1.2.3s", null, null)]
    [InlineData("1d", null, null)]
    public void Text_is_read_as_a_setting_and_as_a_timeout(string text, long? settingMicroseconds, long? timeoutMicroseconds)
    {
        Assert.Equal(settingMicroseconds * TimeSpan.TicksPerMicrosecond, GoDuration.TryParse(text, out var setting) ? setting.Ticks : null);
        Assert.Equal(timeoutMicroseconds * TimeSpan.TicksPerMicrosecond, GoDuration.ParseTimeout(text)?.Ticks);
    }

    [Theory]
    [InlineData("soon", "time: invalid duration \"soon\"")]
    [InlineData("-5", "time: missing unit in duration \"-5\"")]
    [InlineData("5d3h", "time: unknown unit \"d\" in duration \"5d3h\"")]
    public void Invalid_text_has_the_error_of_go(string text, string error) => Assert.Equal(error, GoDuration.Refusal(text));
}
