using System.Collections.Immutable;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;

namespace ActorEtcd.Specs.Host.Member.Lifecycle;

/// <summary>Three members as plain data, seen from member A.</summary>
internal static class ExampleCluster
{
    public static readonly StartupSettings Embedded = new()
    {
        DataDirectory = "/data",
        Name = "a",
        PeerUrls = UrlsOf("a"),
        InitialCluster = new Dictionary<string, ImmutableArray<string>> { ["a"] = UrlsOf("a"), ["b"] = UrlsOf("b"), ["c"] = UrlsOf("c") },
    };

    public static readonly StartupSettings New = Embedded with { ExitIfBootstrapped = true, MatchAllMembers = true };
    public static readonly StartupSettings Existing = New with { IsJoining = true };
    public static readonly ActorEtcd.Members.Member A = Founder("a");
    public static readonly ActorEtcd.Members.Member B = Founder("b");
    public static readonly ActorEtcd.Members.Member C = Founder("c");

    /// <summary>Added with A's peer URL after A was removed; not started yet.</summary>
    public static readonly ActorEtcd.Members.Member Successor = A with { Id = new MemberId(0x5), Name = string.Empty };

    public static readonly ulong ClusterId = ClusterIdentity.ClusterId([A.Id, B.Id, C.Id]);

    /// <summary>The response of a healthy peer that lists these members beside B and C.</summary>
    public static PeerMemberList From(ActorEtcd.Members.Member peer, params ActorEtcd.Members.Member[] listed) =>
        new(ClusterId, [.. listed, B, C], "3.7.0") { Url = peer.PeerUrls[0], HasLeader = true };

    public static PeerMemberList[] Quorum(params ActorEtcd.Members.Member[] listed) => [From(B, listed), From(C, listed)];

    public static ActorEtcd.Members.Member Founder(string name) => new(ClusterIdentity.MemberId(UrlsOf(name), Embedded.InitialClusterToken), name, UrlsOf(name), []);

    private static ImmutableArray<string> UrlsOf(string name) => [$"http://{name}.invalid:2380"];
}
