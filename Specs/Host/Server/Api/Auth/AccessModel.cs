using System.Collections.Immutable;
using Grants = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>An auth file. A role's grants map a range, such as "prefix a", to its access.</summary>
internal sealed record ModelFile(
    bool Prunes,
    ImmutableSortedDictionary<string, (bool HasPassword, ImmutableSortedSet<string> Roles)> Users,
    ImmutableSortedDictionary<string, Grants> Roles)
{
    public string Json
        => $"{{'prune': {(Prunes ? "true" : "false")}, 'users': {{{UsersJson}}}, 'roles': {{{RolesJson}}}}}"
            .Replace('\'', '"');

    private string UsersJson => string.Join(", ", Users.Select(static user => $"'{user.Key}': {{"
        + (user.Value.HasPassword ? $"'passwordFile': '{user.Key}', " : "")
        + $"'roles': [{string.Join(", ", user.Value.Roles.Select(static role => $"'{role}'"))}]}}"));

    private string RolesJson => string.Join(", ", Roles.Select(static role =>
        $"'{role.Key}': [{string.Join(", ", role.Value.Select(JsonOf))}]"));

    private static string JsonOf(KeyValuePair<string, string> grant)
        => $"{{'{grant.Key.Split(' ')[0]}': '{grant.Key.Split(' ')[1]}', 'access': '{grant.Value}'}}";
}

/// <summary>Who may do what, by the rules of the manual. It keeps passwords and files in plain text.</summary>
internal sealed record AccessModel
{
    public ImmutableDictionary<string, (string? Password, ImmutableSortedSet<string> Roles)> Users { get; init; }
        = ImmutableDictionary.Create<string, (string?, ImmutableSortedSet<string>)>();

    public ImmutableDictionary<string, Grants> Roles { get; init; } = ImmutableDictionary<string, Grants>.Empty;

    /// <summary>How often the file, or the password that changed most often, was superseded.</summary>
    public int Changes => Passwords.Values.Append(File).Max(static history => history.Seen.Count);

    private History File { get; init; } = new();

    private ImmutableDictionary<string, History> Passwords { get; init; } = ImmutableDictionary<string, History>.Empty;

    private ImmutableHashSet<string> DeclaredNames { get; init; } = [];

    public bool IsStale(ulong member, ModelFile file) => File.IsStale(member, file.Json);

    public bool Allows(string user, string access, string key) => Users[user].Roles.Any(role => role == "root"
        || Roles[role].Any(grant => grant.Value.Contains(access, StringComparison.Ordinal)
            && (grant.Key == $"key {key}" || grant.Key == $"prefix {key[0]}")));

    /// <param name="passwords">At a start, all that are readable; otherwise those that have changed.</param>
    public AccessModel Apply(
        ulong member, ModelFile file, Dictionary<string, string> passwords, bool isStart, List<ulong> members)
    {
        var next = this with { File = File.Offer(member, file.Json) };
        if (!IsStale(member, file))
        {
            next = next with { DeclaredNames = DeclaredNames.Union(file.Users.Keys).Union(file.Roles.Keys) };
            next = isStart ? next.WithGrants(file) : next;
            next = passwords.Aggregate(next, (model, one) => model.WithPassword(member, one.Key, one.Value));
            if (members.All(one => (next.File.LastOf(one) ?? file.Json) == file.Json))
            {
                next = next with { Passwords = next.Passwords.RemoveRange(Passwords.Keys.Except(file.Users.Keys)) };
            }
        }
        else
        {
            next = passwords.Aggregate(next, (model, one) => model.WithChangedPassword(member, one.Key, one.Value));
        }

        return next with { DeclaredNames = next.DeclaredNames.Intersect(next.Users.Keys.Concat(next.Roles.Keys)) };
    }

    public AccessModel WithoutRole(string role) => this with
    {
        Roles = Roles.Remove(role),
        Users = Users.ToImmutableDictionary(
            static user => user.Key, user => user.Value with { Roles = user.Value.Roles.Remove(role) }),
    };

    private AccessModel WithGrants(ModelFile file)
    {
        var dropped = file.Prunes ? DeclaredNames.Except(file.Users.Keys).Except(file.Roles.Keys) : [];
        var next = dropped.Aggregate(
            this with { Users = Users.RemoveRange(dropped) }, static (model, name) => model.WithoutRole(name));
        foreach (var (name, grants) in file.Roles)
        {
            var kept = file.Prunes ? Grants.Empty : next.Roles.GetValueOrDefault(name, Grants.Empty);
            next = next with { Roles = next.Roles.SetItem(name, kept.SetItems(grants)) };
        }

        foreach (var (name, (hasPassword, roles)) in file.Users)
        {
            var old = next.Users.GetValueOrDefault(name, (null, []));
            var user = (hasPassword ? old.Password : null, file.Prunes ? roles : roles.Union(old.Roles));
            next = next with { Users = next.Users.SetItem(name, user) };
        }

        return next;
    }

    private AccessModel WithPassword(ulong member, string user, string password)
    {
        var history = Passwords.GetValueOrDefault(user, new());
        var applies = !history.IsStale(member, password) && Users.ContainsKey(user);
        return this with
        {
            Passwords = Passwords.SetItem(user, history.Offer(member, password)),
            Users = applies ? Users.SetItem(user, (password, Users[user].Roles)) : Users,
        };
    }

    /// <summary>Beside a superseded file, only a change of a declared password counts.</summary>
    private AccessModel WithChangedPassword(ulong member, string user, string password)
    {
        if (!Passwords.TryGetValue(user, out var history) || Users.GetValueOrDefault(user).Password is null)
        {
            return this;
        }

        var isNews = !history.IsStale(member, password) && password != history.Seen[^1];
        return isNews && history.LastOf(member) is not null
            ? WithPassword(member, user, password)
            : this with { Passwords = Passwords.SetItem(user, history.Note(member, password)) };
    }

    private sealed record History
    {
        public ImmutableList<string> Seen { get; init; } = [];

        /// <summary>Positions in <see cref="Seen"/>.</summary>
        private ImmutableDictionary<ulong, int> Last { get; init; } = ImmutableDictionary<ulong, int>.Empty;

        public string? LastOf(ulong member) => Last.TryGetValue(member, out var last) ? Seen[last] : null;

        public bool IsStale(ulong member, string value)
            => value != Seen.LastOrDefault() && Seen.Skip(Last.GetValueOrDefault(member)).Contains(value);

        public History Offer(ulong member, string value) => IsStale(member, value) || value == Seen.LastOrDefault()
            ? Note(member, value)
            : (this with { Seen = Seen.Add(value) }).Note(member, value);

        /// <summary>Supersedes nothing. An unknown value counts as the one before the current.</summary>
        public History Note(ulong member, string value)
        {
            if (Seen.Contains(value))
            {
                return this with { Last = Last.SetItem(member, Seen.LastIndexOf(value)) };
            }

            var current = Seen.Count - 1;
            var moved = Last.ToImmutableDictionary(
                static last => last.Key, last => last.Value == current ? current + 1 : last.Value);
            return new() { Seen = Seen.Insert(current, value), Last = moved.SetItem(member, current) };
        }
    }
}
