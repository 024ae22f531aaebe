using Xunit;
using static ActorEtcd.Specs.Host.Server.Api.Auth.SimAuthHosts;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>All members start on data that has users but no record, as from etcd or a release before 0.7.0.</summary>
public sealed class AuthFileWithoutRecordSpec : IAsyncLifetime, IDisposable
{
    private readonly SimAuthHosts _hosts = new();

    public async Task InitializeAsync()
    {
        await _hosts.StartAsync(Old, 1, 2, 3);
        _hosts.Cluster.StopAndDropRecord();
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task Record_begins_without_a_change_of_access_although_a_member_is_down()
    {
        var before = _hosts.Auth.Revision;

        await _hosts.StartAsync(Old, 1, 2);

        Assert.Equal((before, false), (_hosts.Auth.Revision, _hosts.Auth.Declarations.IsEmpty));
    }

    [Fact]
    public async Task Other_file_of_the_first_member_to_start_changes_nothing()
    {
        await _hosts.StartAsync(New, 1);
        Assert.Equal("ci: root:old", _hosts.Logins());

        await _hosts.StartAsync(Old, 2, 3);
        Assert.Equal("ci: root:old", _hosts.Logins());
    }

    [Fact]
    public async Task First_change_while_a_member_is_down_applies_at_once_and_survives_its_return()
    {
        await _hosts.StartAsync(Old, 1, 2);
        await _hosts.SaveAsync("auth.json", New, 1, 2);
        Assert.Equal("root:new", _hosts.Logins());

        await _hosts.StartAsync(Old, 3);

        Assert.Equal("root:new", _hosts.Logins());
        Assert.True(_hosts.Cluster.Running[3].IsUnapplied);
    }
}
