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

    [Fact]
    public void Members_whose_ids_end_alike_and_that_start_together_share_no_request_id()
    {
        var one = new RequestIds(new MemberId(0x8e9e05c5216460b3), DateTimeOffset.UnixEpoch);
        var other = new RequestIds(new MemberId(0xffffffffffff60b3), DateTimeOffset.UnixEpoch.AddMilliseconds(4));

        var (ofOne, ofOther) = (Take(one), Take(other));

        Assert.Empty(ofOne.Intersect(ofOther));
        Assert.All(ofOther, id => Assert.Equal((false, true), (one.MayBeOwn(id), other.MayBeOwn(id))));

        static ulong[] Take(RequestIds ids) => [.. Enumerable.Range(0, 2000).Select(_ => ids.Next())];
    }
}
