using System.Text.Json;
using ActorEtcd.Host.Server.Api.V2;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.V2;

public sealed class V2TrafficSpec
{
    [Fact]
    public void Rates_cover_the_time_since_the_last_request_and_are_left_out_if_zero()
    {
        var clock = new SkewedClock();
        var traffic = new V2Traffic("send", clock);
        traffic.Add(3600);
        traffic.Add(7200);
        clock.Jump(TimeSpan.FromHours(1));

        var fields = JsonElement.Parse($"{{{traffic.ToJsonFields()}}}");
        Assert.Equal(2, fields.GetProperty("sendPkgRate").GetDouble() * 3600, tolerance: 0.1);
        Assert.Equal(3, fields.GetProperty("sendBandwidthRate").GetDouble(), tolerance: 0.1);

        clock.Jump(TimeSpan.FromHours(1));
        Assert.Equal("\"sendAppendRequestCnt\":2", traffic.ToJsonFields());
    }
}
