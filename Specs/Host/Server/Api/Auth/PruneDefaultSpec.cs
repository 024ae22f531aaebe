using ActorEtcd.Host.Tools.Recovery;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>Files that do not set <c>prune</c>. Release 0.8.0 reads them as if they set it to false.</summary>
public sealed class PruneDefaultSpec : IDisposable
{
    private const string Wide = "{'users': {'root': {}, 'ci': {'roles': ['root']}, 'gone': {}}}";
    private const string Narrow = "{'users': {'root': {}, 'ci': {}}}";

    private readonly SimAuthHosts _hosts = new();

    private (string Logins, bool IsRoot) Access => (_hosts.Logins(), _hosts.Auth.Users["ci"].IsRoot);

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task Edit_revokes_what_it_drops()
    {
        await _hosts.StartAsync(Wide, 1, 2, 3);

        await _hosts.SaveAsync("auth.json", Narrow, 1, 2, 3);

        Assert.Equal(("ci: root:", false), Access);
    }

    [Fact]
    public async Task Upgrade_names_what_the_next_edit_removes_and_prune_removes_it_at_once()
    {
        await LeaveGrantsAsync();

        await _hosts.StartAsync(Narrow, 1, 2, 3);
        Assert.Equal(("ci: gone: root:", true), Access);
        Assert.True(_hosts.HasWarned("keeps the user gone, which --auth-file lacks; the next edit"));
        Assert.Empty(PrunedUsers.Warnings(_hosts.Auth, [_hosts.PathOf(1, "auth.json")]));

        await _hosts.SaveAsync("auth.json", With("true", Narrow), 1, 2, 3);
        Assert.Equal(("ci: root:", false), Access);
    }

    [Fact]
    public async Task File_that_has_pruned_is_the_same_version_without_the_field()
    {
        await LeaveGrantsAsync();
        await _hosts.StartAsync(With("true", Narrow), 1, 2, 3);
        var record = _hosts.Auth.Declarations;

        await _hosts.StartAsync(Narrow, 1, 2, 3);

        Assert.Equal(record, _hosts.Auth.Declarations);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Edit_in_a_pair_of_both_releases_applies_with_the_second_upgrade(int first)
    {
        _hosts.Reconfigure(1, 2);
        await _hosts.StartAsync(With("false", Wide), 1, 2);
        await _hosts.StartAsync(Wide, 1);
        foreach (var host in (int[])[first, 3 - first])
        {
            await _hosts.SaveAsync("auth.json", host == 1 ? Narrow : With("false", Narrow), host);
        }

        await _hosts.StartAsync(Narrow, 2);

        Assert.Equal(("ci: root:", false), Access);
    }

    [Fact]
    public async Task Superseded_file_of_an_earlier_release_stays_superseded_at_new_members()
    {
        await _hosts.StartAsync(With("false", Wide), 1, 2, 3);
        await _hosts.StartAsync(Narrow, 1, 2, 3);
        _hosts.Reconfigure(4, 5, 6);

        await _hosts.StartAsync(Wide, 4, 5, 6);

        Assert.Equal(("ci: root:", false), Access);
    }

    private static string With(string prune, string file) => file.Insert(1, $"'prune': {prune}, ");

    private async Task LeaveGrantsAsync()
    {
        await _hosts.StartAsync(With("false", Wide), 1, 2, 3);
        await _hosts.StartAsync(With("false", Narrow), 1, 2, 3);
    }
}
