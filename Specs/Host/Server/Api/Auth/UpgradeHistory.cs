using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>
/// Two or three hosts whose files never set <c>prune</c>, after any past under 0.8.0. Upgrades and rollbacks of members
/// must change no access. Then each edit must leave the declared users exactly what it says.
/// </summary>
internal sealed class UpgradeHistory(int seed) : IDisposable
{
    private static readonly string[] Names = ["app", "ci"];

    private readonly Random _random = new(seed);
    private readonly SimAuthHosts _hosts = new();
    private readonly List<string> _trace = [];

    /// <summary>By host, the users of its file besides root. An exclamation mark stands for the role root.</summary>
    private readonly Dictionary<int, string> _files = [];

    private int[] _members = [];

    /// <summary>Whether the cluster had more access than the files gave when it was upgraded.</summary>
    public bool HadLeftovers { get; private set; }

    private SimAuthCluster Cluster => _hosts.Cluster;

    private string Access => string.Join(' ', _hosts.Auth.Users.Values.Where(static user => user.Name != "root")
        .Select(static user => user.Name + (user.IsRoot ? "!" : "")));

    public void Dispose() => _hosts.Dispose();

    public async Task RunAsync()
    {
        Renew(first: 1, count: _random.Next(2, 4));
        await LiveUnderOldReleaseAsync(hasRecord: _random.Next(4) > 0);
        var before = Access;
        HadLeftovers = _members.All(host => _files[host] != before);

        var mixed = Enumerable.Range(0, 5).Select(_ => (Host: Pick(_members), IsOld: _random.Next(3) == 0)).ToArray();
        foreach (var (host, isOld) in mixed.Concat(_members.Select(static host => (host, false))))
        {
            await StartAsync(host, isOld);
            Require(Access == before, $"an upgrade or a rollback has changed '{before}'");
        }

        for (var edit = 0; edit < 4; edit++)
        {
            await EditAsync();
        }
    }

    // Release 0.8.0 reads a file without "prune" as this one reads "prune": false, with the same digest.
    private static string JsonOf(string users, bool isOld)
    {
        var entries = users.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(static user => $", '{user.TrimEnd('!')}': {{'roles': [{(user.EndsWith('!') ? "'root'" : "")}]}}");
        return $"{{{(isOld ? "'prune': false, " : "")}'users': {{'root': {{}}{string.Concat(entries)}}}}}";
    }

    private async Task LiveUnderOldReleaseAsync(bool hasRecord)
    {
        // Without the record, a start with another file changes access in every release.
        var files = Enumerable.Range(0, hasRecord ? 3 : 1).Select(_ => NewFile()).ToArray();
        foreach (var file in files)
        {
            await PushUnderOldReleaseAsync(file, _members);
        }

        switch (hasRecord ? _random.Next(4) : -1)
        {
            case 0:
                await PushUnderOldReleaseAsync(NewFile(), [Pick(_members)]);
                break;
            case 1:
                // A restore onto hosts with outdated files.
                Renew(first: 4, _members.Length);
                await PushUnderOldReleaseAsync(Pick(files), _members);
                break;
            default:
                break;
        }

        if (!hasRecord)
        {
            Cluster.StopAndDropRecord();
        }

        var user = Pick(Names);
        _trace.Add($"by hand: {user} gets the role root, if it exists");
        Cluster.Apply(new AuthRequest.UserGrantRole(user, "root"));
    }

    private async Task PushUnderOldReleaseAsync(string file, int[] hosts)
    {
        foreach (var host in hosts)
        {
            _files[host] = file;
            await StartAsync(host, isOld: true);
        }
    }

    private async Task EditAsync()
    {
        var file = NewFile();
        if (_members.Any(host => _files[host] == file) || IsCurrentUnderOldRelease(file))
        {
            return;
        }

        _random.Shuffle(_members);
        foreach (var host in _members)
        {
            _files[host] = file;
            _trace.Add($"{host} gets '{file}'");
            await (_random.Next(2) == 0
                ? StartAsync(host, isOld: false)
                : _hosts.SaveAsync("auth.json", JsonOf(file, isOld: false), host));
        }

        Require(Access == file, $"the edit to '{file}' has not taken effect");
        Require(Cluster.Running.Values.All(static member => !member.IsUnapplied), "a member's file does not apply");
    }

    // Correcting outdated hosts is no edit of the cluster's file.
    private bool IsCurrentUnderOldRelease(string file)
        => DeclarationRecord.Decode(_hosts.Auth.Declarations.Memory).File.Current
            == AuthFile.Open(_hosts.Write(0, "auth.json", JsonOf(file, isOld: true))).Digest;

    private Task StartAsync(int host, bool isOld)
    {
        _trace.Add($"{host} starts {(isOld ? "0.8.0" : "this release")} with '{_files[host]}'");
        return _hosts.StartAsync(JsonOf(_files[host], isOld), host);
    }

    private void Renew(int first, int count)
    {
        _members = [.. Enumerable.Range(first, count)];
        _hosts.Reconfigure([.. _members.Select(static host => (ulong)host)]);
    }

    private string NewFile() => string.Join(
        ' ', Names.Where(_ => _random.Next(3) > 0).Select(name => name + (_random.Next(2) == 0 ? "!" : "")));

    private T Pick<T>(T[] items) => items[_random.Next(items.Length)];

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            Assert.Fail($"seed {seed}: {violation}; the users are '{Access}'\n{string.Join('\n', _trace)}");
        }
    }
}
