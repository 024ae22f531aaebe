using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Dialing;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Problems;
using ActorEtcd.Raft.Recovery;
using Akka.Configuration;
using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>Connects a member to the peer transport, which outlives restarts of the node.</summary>
internal static class MemberTransport
{
    /// <summary>The peer URL of an embedded node without peers, as in etcd. Nothing listens there.</summary>
    public const string AloneUrl = "http://localhost:2380";

    private static readonly Version StorageVersionSince = new(3, 6);

    /// <summary>Whether the only member is still listed with <see cref="AloneUrl"/>, which the configured URL replaces.</summary>
    public static bool HasRunAlone(MemberTable table) => table.Members.Values.ToArray() is [{ PeerUrls: [AloneUrl] }];

    /// <exception cref="ConfigurationException">A peer URL is invalid, needs a certificate, or lacks the TLS that is configured.</exception>
    public static PeerTransportSetup SetupOf(MemberRuntime member)
    {
        var (settings, start) = (member.Settings, member.Start);
        var urls = settings.IsEmbedded && HasRunAlone(start.Known) ? settings.Startup.PeerUrls : member.Peers.UrlsOf(start.Self);
        if (settings.PeerListeners.IsEmpty && !settings.Startup.PeerUrls.Any(IsPlain) && urls.FirstOrDefault(IsPlain) is { } plain)
        {
            var configured = string.Join(',', settings.Startup.PeerUrls);
            throw new ConfigurationException(
                $"akka.etcd.initial-cluster has {configured}, but this member would listen without TLS at {plain}, its URL in the stored member list. "
                + $"Start it with {plain} in initial-cluster, run `etcdctl member update {start.Self} --peer-urls {ShellWord.Of(configured)}` "
                + "at a member that has client-urls, and then restart it with the new URL");
        }

        var listeners = settings.PeerListeners.IsEmpty ? [.. urls.Select(ListenerAt)] : settings.PeerListeners;
        if (settings.PeerTls is null && listeners.Any(static listener => listener.IsTls))
        {
            throw new ConfigurationException("an https peer URL needs a certificate; set peer-cert-file and peer-key-file in akka.etcd.security");
        }

        var http = new PeerHttp(
            start.ClusterId,
            () => member.Members,
            () => VersionOf(settings.Startup.Version, member.Node),
            () => HealthOf(member),
            () => member.ReadinessAsync().GetAwaiter().GetResult())
        {
            OnExit = settings.OnPeerExit,
        };
        return new PeerTransportSetup
        {
            Self = start.Self,
            ClusterId = start.ClusterId,
            Peers = member.Peers,
            Listen = listeners,
            SourceAddress = settings.Startup.SourceAddress,
            OnOtherCluster = settings.IsEmbedded ? null : peer => LogOtherCluster(member, peer),
            Tls = settings.PeerTls,
            Wire = settings.Wire,
            HasClusterOfMembers = !settings.IsEmbedded,
            HasNodeRestarted = () => member.HasRestarted,
            Http = http.Serve,
        };
    }

    /// <summary>Where a founding member will listen. Empty if it will not, or lacks a certificate.</summary>
    public static ImmutableArray<PeerListenEndPoint> FirstListenersOf(MemberSettings settings)
    {
        ImmutableArray<PeerListenEndPoint> listeners = !settings.HasTransport ? []
            : settings.PeerListeners.IsEmpty ? [.. settings.Startup.PeerUrls.Select(ListenerAt)]
            : settings.PeerListeners;
        return settings.PeerTls is null && listeners.Any(static listener => listener.IsTls) ? [] : listeners;
    }

    /// <exception cref="ConfigurationException">The URL is invalid.</exception>
    public static PeerListenEndPoint ListenerAt(string url) => PeerUrl.Parse(url) is { } parsed
        ? new PeerListenEndPoint(parsed.Resolve().First(), parsed.IsTls)
        : throw new ConfigurationException($"akka.etcd.listen-peer-urls: \"{url}\" is not of the form http://host:port");

    private static bool IsPlain(string url) => PeerUrl.Parse(url) is { IsTls: false };

    // Bitnami's entry script deletes the data directory on this field, so only the refused member logs it, as in etcd.
    private static void LogOtherCluster(MemberRuntime member, MemberId peer) => member.Log(
        LogLevel.WarningLevel,
        "request sent was ignored by remote peer due to cluster ID mismatch",
        ("remote-peer-id", peer.ToString()),
        ("error", PeerLinkLog.ClusterIdMismatch));

    // A corrupt peer quarantines its data only if the healthy members form a quorum, which a recovering one is no part of.
    private static string HealthOf(MemberRuntime member) =>
        member.Settings.Startup.ForceNewCluster && member.Node is not { Status.HasLeader: true }
            ? $$"""{"health":"false","reason":"RAFT NO LEADER","{{PeerMemberList.ForcedField}}":"{{member.Start.Self.Value}}"}"""
        : member.Start.Directory.HasLostLog
            ? $$"""{"health":"false",{{RemovedOf(member)}}"reason":"{{PeerMemberList.RecoveryReason}}"}"""
        : member.Node is { Status.HasLeader: true } ? $$"""{"health":"true",{{FieldsOf(member)}}"reason":""}"""
        : $$"""{"health":"false",{{FieldsOf(member)}}"reason":"RAFT NO LEADER"}""";

    private static string FieldsOf(MemberRuntime member) =>
        HolderOf(member) + SoleVoterOf(member) + InstanceOf(member) + RemovedOf(member);

    // A listed peer's URL may lead to the asking member itself.
    private static string InstanceOf(MemberRuntime member) =>
        member.Members.Members.Count == 1 ? $"\"{PeerMemberList.InstanceField}\":\"{member.Instance}\"," : string.Empty;

    // A member that has lost its data could not otherwise tell a former voter from a present one.
    private static string RemovedOf(MemberRuntime member) =>
        $"\"{PeerMemberList.RemovedField}\":\"{string.Join(',', member.Members.Removed)}\",";

    private static string HolderOf(MemberRuntime member) => member.Node?.Pair.Current is { Peer.IsNone: false } pair
        ? $"\"{PeerMemberList.HolderField}\":\"{(pair.IsHolder ? "true" : "false")}\","
        : string.Empty;

    // The only voter needs no vote, so it must learn of a rollback before it starts.
    private static string SoleVoterOf(MemberRuntime member)
    {
        try
        {
            if (member.Members.Voters.ToArray() is [var voter]
                && voter.Id != member.Start.Self
                && IncarnationFile.Read(member.Start.Directory)?.IncarnationOf(voter.Id) is { } seen)
            {
                var bytes = new byte[Incarnation.Size];
                seen.Write(bytes);
                var committed = Math.Max(member.Start.CommitIndex, member.Node?.Status.CommitIndex ?? 0);
                return $"\"{PeerMemberList.SoleVoterField}\":\"{Convert.ToHexStringLower(bytes)}\","
                    + $"\"{PeerMemberList.CommitIndexField}\":\"{committed}\",";
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException
            or ObjectDisposedException)
        {
            // The voter still finds out from this member's first message.
        }

        return string.Empty;
    }

    private static string VersionOf(string server, EtcdNode? node)
    {
        var cluster = node is null ? "not_decided" : $"{(node.Versions.Settled ?? node.Settings.ServerVersion).ToString(2)}.0";
        var storage = node?.Settings.ServerVersion >= StorageVersionSince ? $",\"storage\":\"{cluster}\"" : string.Empty;
        return $"{{\"etcdserver\":\"{server}\",\"etcdcluster\":\"{cluster}\"{storage}}}";
    }
}
