using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Members;

/// <summary>
/// The peer URLs of each member. It starts from the list on disk and follows membership changes. It has one writer and can be read from
/// any thread.
/// </summary>
internal sealed class PeerBook(MemberTable first)
{
    private Places _places = new(UrlsIn(first), first.Removed);

    /// <summary>All known members that were not removed, including this one.</summary>
    public IEnumerable<MemberId> Members
    {
        get
        {
            var places = Volatile.Read(ref _places);
            return places.Urls.Keys.Where(member => !places.Removed.Contains(member));
        }
    }

    /// <summary>The feature levels, shared by the transport and the node. The default is for a node without a data directory.</summary>
    internal FeatureLevels Levels { get; init; } = new(FeatureTable.Current, FeatureTable.BaseLevel, persist: static _ => { });

    /// <summary>There is no other member.</summary>
    internal bool IsAlone => Volatile.Read(ref _places).IsAlone;

    /// <summary>Whether an applied entry has removed the member. A member that is merely unknown here may be a new one.</summary>
    internal bool IsRemoved(MemberId member) => Volatile.Read(ref _places).Removed.Contains(member);

    /// <summary>The member's peer URLs; none when it is not known.</summary>
    public ImmutableArray<string> UrlsOf(MemberId member) => Volatile.Read(ref _places).Urls.GetValueOrDefault(member, []);

    /// <summary>
    /// Merges an applied member list, keeping members that it does not contain yet. A removed member's URLs are kept unless reused, so
    /// that it can learn of its removal when it returns.
    /// </summary>
    public void Follow(MemberTable members)
    {
        var urls = _places.Urls.SetItems(UrlsIn(members));
        var taken = members.Members.Values.SelectMany(static member => member.PeerUrls).ToHashSet();
        var removed = urls.Where(entry => members.Removed.Contains(entry.Key))
            .Select(entry => KeyValuePair.Create(entry.Key, entry.Value.RemoveAll(taken.Contains)));
        Volatile.Write(ref _places, new Places(urls.SetItems(removed), members.Removed));
    }

    private static ImmutableDictionary<MemberId, ImmutableArray<string>> UrlsIn(MemberTable members)
        => members.Members.Values.Where(static member => !member.PeerUrls.IsEmpty).ToImmutableDictionary(static member => member.Id, static member => member.PeerUrls);

    private sealed record Places(ImmutableDictionary<MemberId, ImmutableArray<string>> Urls, ImmutableSortedSet<MemberId> Removed)
    {
        public bool IsAlone { get; } = Urls.Keys.Count(member => !Removed.Contains(member)) <= 1;
    }
}
