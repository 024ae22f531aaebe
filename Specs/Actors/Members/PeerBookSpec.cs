using ActorEtcd.Members;
using Xunit;

namespace ActorEtcd.Specs.Actors.Members;

public sealed class PeerBookSpec
{
    private static readonly Member Left = MemberAt(1, "http://127.0.0.1:1");
    private static readonly Member Right = MemberAt(2, "http://127.0.0.1:2");

    [Fact]
    public void Removed_member_is_no_member_and_can_still_be_notified()
    {
        var book = new PeerBook(MemberTable.Of(1, [Left, Right]));
        book.Follow(Without(Right, Left));

        Assert.Equal([Left.Id], book.Members);
        Assert.Equal(Right.PeerUrls, book.UrlsOf(Right.Id));
    }

    [Fact]
    public void Removed_member_is_not_looked_for_where_another_is()
    {
        var book = new PeerBook(MemberTable.Of(1, [Left, Right]));
        book.Follow(Without(Right, Left, MemberAt(3, Right.PeerUrls[0])));

        Assert.Empty(book.UrlsOf(Right.Id));
    }

    [Fact]
    public void Member_is_alone_before_others_join_and_after_they_are_removed()
    {
        var book = new PeerBook(MemberTable.Of(1, [Left]));
        Assert.True(book.IsAlone);

        book.Follow(MemberTable.Of(1, [Left, Right]));
        Assert.False(book.IsAlone);

        book.Follow(Without(Right, Left));
        Assert.True(book.IsAlone);
    }

    private static MemberTable Without(Member removed, params Member[] members)
        => MemberTable.Of(1, members) with { Removed = [removed.Id] };

    private static Member MemberAt(ulong id, string url) => new(new MemberId(id), $"m{id}", [url], ClientUrls: []);
}
