using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Actors.Messages;

public sealed class RequestIdsSpec
{
    [Theory]
    [InlineData(1000)]
    [InlineData(-1000)]
    public void Id_of_an_earlier_run_is_not_own_whichever_way_the_clock_went(int milliseconds)
    {
        var start = DateTimeOffset.UnixEpoch.AddYears(50);
        var earlier = new RequestIds(new MemberId(7), start).Next();
        var ids = new RequestIds(new MemberId(7), start.AddMilliseconds(milliseconds));
        var (first, second) = (ids.Next(), ids.Next());

        Assert.Equal((false, true, true), (ids.MayBeOwn(earlier), ids.MayBeOwn(first), ids.MayBeOwn(second)));
    }
}
