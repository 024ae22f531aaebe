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

/// <summary>A member's file or password.</summary>
/// <param name="Members">All that the cluster has.</param>
internal sealed record Offer(ulong Member, string Value, IReadOnlyList<ulong> Members);

/// <summary>Who may do what, by the rules of the manual. It keeps passwords and files in plain text.</summary>
internal sealed record AccessModel
{
    public ImmutableDictionary<string, (string? Password, ImmutableSortedSet<string> Roles)> Users { get; init; }
        = ImmutableDictionary.Create<string, (string?, ImmutableSortedSet<string>)>();

    public ImmutableDictionary<string, Grants> Roles { get; init; } = ImmutableDictionary<string, Grants>.Empty;

    /// <summary>The number of versions of the file, or of the password that has the most.</summary>
    public int Changes => Passwords.Values.Append(File).Max(static history => history.Seen.Count);

    private History File { get; init; } = new();

    private ImmutableDictionary<string, History> Passwords { get; init; } = ImmutableDictionary<string, History>.Empty;

    private ImmutableHashSet<string> DeclaredNames { get; init; } = [];

    public bool IsStale(Offer file) => File.IsStale(file);

    public bool IsCurrent(Offer file) => File.Current == file.Value;

    public bool Allows(string user, string access, string key) => Users[user].Roles.Any(role => role == "root"
        || Roles[role].Any(grant => grant.Value.Contains(access, StringComparison.Ordinal)
            && (grant.Key == $"key {key}" || grant.Key == $"prefix {key[0]}")));

    /// <param name="passwords">At a start, all that are readable; otherwise those that have changed.</param>
    public AccessModel Apply(Offer offer, ModelFile file, Dictionary<string, string> passwords, bool isStart)
    {
        var isCurrent = isStart ? !IsStale(offer) : IsCurrent(offer);
        var next = this with { File = isCurrent ? File.Take(offer) : File.Note(offer) };
        if (isCurrent)
        {
            var names = DeclaredNames.Union(file.Users.Keys).Union(file.Roles.Keys);
            next = isStart ? (next with { DeclaredNames = names }).WithGrants(file) : next;
            next = passwords.Aggregate(next, (model, one) => model.WithPassword(one.Key, Of(one.Value)));
        }
        else
        {
            next = passwords.Aggregate(
                next, (model, one) => model.WithChangedPassword(one.Key, Of(one.Value), isStart));
        }

        return next with { DeclaredNames = next.DeclaredNames.Intersect(next.Users.Keys.Concat(next.Roles.Keys)) };

        Offer Of(string password) => offer with { Value = password };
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

    private AccessModel WithPassword(string user, Offer password)
    {
        var history = Passwords.GetValueOrDefault(user, new());
        var isStale = history.IsStale(password);
        var applies = !isStale && Users.ContainsKey(user);
        return this with
        {
            Passwords = Passwords.SetItem(user, isStale ? history.Note(password) : history.Take(password)),
            Users = applies ? Users.SetItem(user, (password.Value, Users[user].Roles)) : Users,
        };
    }

    /// <summary>Beside a superseded file, only a change of a declared password counts.</summary>
    private AccessModel WithChangedPassword(string user, Offer password, bool isStart)
    {
        var history = Passwords.GetValueOrDefault(user, new());
        var isNews = !history.IsStale(password) && password.Value != history.Current;
        var isStranger = isStart && !history.Last.ContainsKey(password.Member);
        if (isStranger && history.Current is not null && !history.Seen.Contains(password.Value))
        {
            return this;
        }

        if (!isNews || isStranger || history.Current is null)
        {
            return this with { Passwords = Passwords.SetItem(user, history.Note(password)) };
        }

        var hasDeclaredPassword = DeclaredNames.Contains(user) && Users.GetValueOrDefault(user).Password is not null;
        return WithPassword(user, password) is var next && hasDeclaredPassword ? next : next with { Users = Users };
    }

    private sealed record History
    {
        public string? Current { get; init; }

        public ImmutableHashSet<string> Seen { get; init; } = [];

        public ImmutableDictionary<ulong, string> Last { get; init; } = ImmutableDictionary<ulong, string>.Empty;

        public bool IsStale(Offer offer) => offer.Value != Current && Seen.Contains(offer.Value) && !IsRollback(offer);

        public History Take(Offer offer) => Note(offer) with { Current = offer.Value };

        public History Note(Offer offer) => this with
        {
            Current = Current ?? offer.Value,
            Seen = Seen.Add(offer.Value),
            Last = Last.SetItem(offer.Member, offer.Value),
        };

        private bool IsRollback(Offer offer)
        {
            var isChange = Last.GetValueOrDefault(offer.Member, offer.Value) != offer.Value;
            var held = Note(offer).Last.Where(one => offer.Members.Contains(one.Key)).Select(one => one.Value).ToList();
            return isChange && 2 * held.Count(one => one == offer.Value) > held.Count;
        }
    }
}
