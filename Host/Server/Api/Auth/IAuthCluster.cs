using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>What applying an auth file needs of a member.</summary>
internal interface IAuthCluster
{
    MemberId Self { get; }

    IEnumerable<MemberId> Members { get; }

    AuthState Auth { get; }

    /// <summary>Whether this member of a pair commits while the other does not keep up, even if connected.</summary>
    bool ContinuesAlone { get; }

    bool IsConnected(MemberId member);

    Task LinearizeAsync();

    /// <exception cref="EtcdException">The command was refused, or its outcome is unknown.</exception>
    Task SubmitAsync(RaftCommand command);
}

internal sealed class AuthCluster(EtcdNode node) : IAuthCluster
{
    public MemberId Self => node.Settings.Raft.Id;

    public IEnumerable<MemberId> Members => node.Members.Members.Keys;

    public AuthState Auth => node.Auth;

    public bool ContinuesAlone => node.Pair.Current.IsWithoutPeer;

    public bool IsConnected(MemberId member) => node.Levels.IsConnected(member);

    public async Task LinearizeAsync() => await node.LinearizeAsync(isReserved: true);

    public async Task SubmitAsync(RaftCommand command) => await node.ApplyAuthFileAsync(command);
}
