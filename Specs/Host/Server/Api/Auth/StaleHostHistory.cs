using System.Collections.Immutable;
using ActorEtcd.Host.Server.Api.Auth;
using Xunit;
using Declaration = System.Collections.Immutable.ImmutableSortedDictionary<string, (string? Password, bool IsRoot)>;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>
/// An operator pushes new and earlier declarations to the hosts that are up, and restarts a member now or later. The
/// third host is often down, or put back to any of its images. Unlike <see cref="AccessModel"/>, the check knows none
/// of the record's rules: access only ever moves towards the last push, and reaches it when a sound member restarts.
/// </summary>
internal sealed class StaleHostHistory(string directory, int seed)
{
    private const int Unreliable = 2;
    private static readonly string[] Passwords = ["p1", "p2", "p3"];

    private readonly Random _random = new(seed);
    private readonly SimAuthCluster _cluster = new();
    private readonly AuthFileSync?[] _members = new AuthFileSync?[3];
    private readonly List<Declaration> _pushes = [];
    private readonly Dictionary<Bytes, string?> _passwordOfHash = [];
    private readonly List<string> _trace = [];

    public async Task RunAsync(int steps)
    {
        _pushes.Add(Edited(Declaration.Empty.Add("root", (Passwords[0], true))));
        for (var host = 0; host < _members.Length; host++)
        {
            Write(host, _pushes[0]);
            await StartAsync(host);
        }

        for (var step = 0; step < steps; step++)
        {
            var before = Access();
            var hasRestarted = await StepAsync();
            foreach (var member in _members.OfType<AuthFileSync>())
            {
                await member.RefreshAsync();
            }

            var (actual, declared) = (Access(), AccessOf(_pushes[^1]));
            Require(actual.Except(declared).Except(hasRestarted ? [] : before), "too much access");
            Require((hasRestarted ? declared : declared.Intersect(before)).Except(actual), "too little access");
            Require(Replaced(actual, _pushes[^1]), "a replaced password works");
        }
    }

    private static HashSet<string> AccessOf(Declaration users) =>
    [
        .. users.Keys,
        .. users.Where(static user => user.Value.IsRoot).Select(static user => $"{user.Key} administers"),
        .. users.Where(static user => user.Value.Password is not null)
            .Select(static user => $"{user.Key}:{user.Value.Password}"),
    ];

    private static IEnumerable<string> Replaced(HashSet<string> access, Declaration users) => users
        .Where(static user => user.Value.Password is not null)
        .SelectMany(static user => Passwords.Except([user.Value.Password]).Select(other => $"{user.Key}:{other}"))
        .Intersect(access);

    private static string JsonOf(KeyValuePair<string, (string? Password, bool IsRoot)> user, string file)
        => $"'{user.Key}': {{"
            + (user.Value.Password is null ? "" : $"'passwordFile': '{file}', ")
            + (user.Value.IsRoot ? "'roles': ['root']}" : "'roles': []}");

    /// <returns>Whether a sound member has restarted.</returns>
    private async Task<bool> StepAsync()
    {
        switch (_random.Next(10))
        {
            case < 4:
                await PushAsync(_random.Next(3) == 0 ? Pick(_pushes) : Edited(_pushes[^1]));
                return false;
            case < 6:
                await StartAsync(_random.Next(Unreliable));
                return true;
            case < 7:
                _trace.Add($"{Unreliable} stops");
                _members[Unreliable] = null;
                return false;
            case < 8:
                await StartAsync(Unreliable);
                return false;
            default:
                Write(Unreliable, Pick(_pushes));
                await StartAsync(Unreliable);
                return false;
        }
    }

    private async Task PushAsync(Declaration users)
    {
        _pushes.Add(users);
        foreach (var host in Enumerable.Range(0, _members.Length).OrderBy(_ => _random.Next()))
        {
            if (_members[host] is { } member)
            {
                Write(host, users);
                await member.RefreshAsync();
            }
        }
    }

    private Declaration Edited(Declaration users)
    {
        var name = Pick(["app", "ci"]);
        return _random.Next(6) switch
        {
            0 => users.SetItem("root", (Pick(Passwords), true)),
            1 or 2 => users.Remove(name),
            _ => users.SetItem(name, (Pick<string?>([.. Passwords, null]), _random.Next(2) == 0)),
        };
    }

    private string PathOf(int host, string name)
        => Path.Combine(Directory.CreateDirectory(Path.Combine(directory, $"{host}")).FullName, name);

    private void Write(int host, Declaration users)
    {
        _trace.Add($"{host} gets {string.Join(' ', users)}");

        // A file that had one user's password may now have another's.
        string[] files = ["a", "b", "c"];
        _random.Shuffle(files);
        var json = $"{{'prune': true, 'users': {{{string.Join(", ", users.Zip(files, JsonOf))}}}}}";
        File.WriteAllText(PathOf(host, "auth.json"), json.Replace('\'', '"'));
        foreach (var (user, file) in users.Values.Zip(files))
        {
            File.WriteAllText(PathOf(host, file), user.Password);
        }
    }

    private async Task StartAsync(int host)
    {
        _trace.Add($"{host} starts");
        _members[host] = await _cluster.StartAsync(_cluster.Members[host], PathOf(host, "auth.json"));
    }

    private HashSet<string> Access() => AccessOf(_cluster.Auth.Users.Values.ToImmutableSortedDictionary(
        static user => user.Name, user => (PasswordOf(user.PasswordHash), user.IsRoot)));

    private string? PasswordOf(Bytes hash) => _passwordOfHash.TryGetValue(hash, out var known)
        ? known
        : _passwordOfHash[hash] = Array.Find(Passwords, one => Bcrypt.IsOf(hash, Bytes.FromUtf8(one).Span));

    private void Require(IEnumerable<string> wrong, string violation)
    {
        if (string.Join(", ", wrong) is { Length: > 0 } rights)
        {
            Assert.Fail($"seed {seed}: {violation}: {rights}\n{string.Join('\n', _trace)}");
        }
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
