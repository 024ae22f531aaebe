using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Messages;
using Xunit;
using static ActorEtcd.Specs.Host.Server.Api.Auth.SimAuthHosts;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>When a member that starts is ready, and what happens while it compares passwords.</summary>
public sealed class AuthFileStartSpec : IDisposable
{
    private const string WithRole = "{'prune': true, 'users': {'root': {'passwordFile': 'old'}, "
        + "'app': {'roles': ['one']}}, 'roles': {'one': [{'access': 'write', 'key': 'a'}]}}";

    private readonly SimAuthHosts _hosts = new();
    private readonly ObservedHasher _hasher = new();

    private SimAuthCluster Cluster => _hosts.Cluster;

    public void Dispose() => _hosts.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restart_with_the_same_file_is_ready_before_it_compares_a_password(bool hasRecord)
    {
        await BeginAsync(hasRecord);
        Assert.True(Assert.Single(await ReadinessDuringBcryptAsync(Launch(1, Old))));
    }

    [Theory]
    [InlineData(true, New)]
    [InlineData(true, "{'users': {'root': {'passwordFile': 'old'}}}")]
    [InlineData(false, "{'prune': true, 'users': {'root': {'passwordFile': 'old'}, 'ci': {}}}")]
    [InlineData(false, "{'users': {'root': {'passwordFile': 'old'}, 'app': {}}}")]
    [InlineData(false, "{'users': {'root': {'passwordFile': 'old'}, 'ci': {'passwordFile': 'new'}}}")]
    public async Task First_start_with_a_changed_file_is_ready_only_after_its_plan(bool hasRecord, string file)
    {
        await BeginAsync(hasRecord);
        var member = Launch(1, file);

        Assert.False(Assert.Single(await ReadinessDuringBcryptAsync(member)));
        Assert.True(member.IsReady);
    }

    [Fact]
    public async Task Restart_with_the_current_file_that_has_a_user_to_restore_is_ready_only_after_that()
    {
        await BeginAsync(hasRecord: true);
        Cluster.Apply(new AuthRequest.UserDelete("ci"));

        Assert.False(Assert.Single(await ReadinessDuringBcryptAsync(Launch(1, Old))));
    }

    [Theory]
    [InlineData(EtcdError.Timeout, false)]
    [InlineData(EtcdError.NoLeader, false)]
    [InlineData(EtcdError.TooManyRequests, false)]
    [InlineData(EtcdError.RequestTooLarge, true)]
    public async Task Start_whose_change_fails_is_ready_only_if_a_retry_cannot_help(EtcdError error, bool isReady)
    {
        await BeginAsync(hasRecord: true);
        var member = Launch(1, New);
        Cluster.Interference = () => throw new EtcdException(error);

        await Assert.ThrowsAsync<EtcdException>(member.StartAsync);

        Assert.Equal(isReady, member.IsReady);
    }

    [Fact]
    public async Task Role_that_is_renamed_with_a_restart_gives_access_throughout()
    {
        _hosts.Reconfigure(1);
        await _hosts.StartAsync(WithRole, 1);
        _hasher.Observe = () => Assert.Equal(
            EtcdError.None, _hosts.Auth.CheckWrite(new("app", _hosts.Auth.Revision), "a", default));

        await Launch(1, WithRole.Replace("one", "two", StringComparison.Ordinal)).StartAsync();

        _hasher.Observe();
        Assert.Equal("two", Assert.Single(_hosts.Auth.Users["app"].Roles));
    }

    [Fact]
    public async Task Wrong_password_at_a_start_in_a_pair_is_refused_although_the_peer_stops_during_bcrypt()
    {
        _hosts.Reconfigure(1, 2);
        await _hosts.StartAsync(Old, 1, 2);
        _hosts.Write(2, "old", "wrong");
        _hasher.Observe = () => Cluster.Running.Remove(1);

        await Launch(2, Old).StartAsync();

        Assert.Equal("ci: root:old", _hosts.Logins("wrong"));
    }

    private async Task BeginAsync(bool hasRecord)
    {
        await _hosts.StartAsync(Old, 1, 2, 3);
        if (!hasRecord)
        {
            Cluster.StopAndDropRecord();
        }
    }

    private AuthFileSync Launch(int host, string file)
        => Cluster.Launch((ulong)host, _hosts.Write(host, "auth.json", file), _hasher);

    private async Task<bool[]> ReadinessDuringBcryptAsync(AuthFileSync member)
    {
        HashSet<bool> seen = [];
        _hasher.Observe = () => seen.Add(member.IsReady);
        await member.StartAsync();
        return [.. seen];
    }

    private sealed class ObservedHasher : IPasswordHasher
    {
        private readonly IPasswordHasher _bcrypt = new Bcrypt(Bcrypt.CostMin);

        public Action? Observe { get; set; }

        public Task<byte[]> HashAsync(string password) => _bcrypt.HashAsync(password);

        public Task<bool> IsOfAsync(Bytes hash, string password)
        {
            Observe?.Invoke();
            return _bcrypt.IsOfAsync(hash, password);
        }
    }
}
