using System.Text;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

/// <summary>Without the record, a change takes single requests, and clients see every state between them.</summary>
public sealed class AuthChangesSpec
{
    private const string Role = "r";

    private static readonly (string Key, string End)[] Ranges = [("a", ""), ("a", "b"), ("b", "")];

    private static readonly Permission[] Permissions =
    [
        .. from range in Ranges
           from type in Enum.GetValues<PermissionType>()
           select new Permission(type, Utf8(range.Key), Utf8(range.End)),
    ];

    [Fact]
    public void Role_from_any_three_grants_to_any_declaration_ends_as_declared_and_never_has_more_than_either()
    {
        foreach (var (from, to) in RoleChanges(grants: 3))
        {
            var states = StatesBetween(from, to);
            var (before, after) = (AccessOf(from), AccessOf(to));

            var endsAsDeclared = PermissionsOf(states[^1]).ToHashSet().SetEquals(PermissionsOf(to));
            var staysWithin = states.Select(AccessOf).All(now => now.IsSubsetOf(before) || now.IsSubsetOf(after));
            Check(endsAsDeclared && staysWithin, states, to);
        }
    }

    // A grant replaces only the first permission on its key, so any other one must be revoked for a moment.
    [Fact]
    public void Access_that_both_states_give_is_never_interrupted_if_the_role_had_one_permission_per_key()
    {
        foreach (var (from, to) in RoleChanges(grants: 2).Where(static change => HasOnePermissionPerKey(change.From)))
        {
            var states = StatesBetween(from, to);
            var kept = AccessOf(from).Intersect(AccessOf(to)).ToArray();

            Check(states.All(state => AccessOf(state).IsSupersetOf(kept)), states, to);
        }
    }

    [Fact]
    public void Users_lose_their_roles_before_a_password_changes_and_get_new_ones_after_it()
    {
        var from = AuthState.Initial.WithRole(new("gone", [])).WithRole(new("old", []))
            .WithUser(User("changed", "one", "old")).WithUser(User("kept", "one")).WithUser(User("locked", "one"));
        var to = from.WithoutRole("gone").WithRole(new("new", []))
            .WithUser(User("changed", "two", "new")).WithUser(User("kept", "one", "new")).WithUser(User("locked", ""));

        Assert.Equal(
            [
                "deleted the role gone", "revoked the role old from the user changed",
                "changed the password of the user changed", "removed the password of the user locked",
                "added the role new", "granted the role new to the user changed",
                "granted the role new to the user kept",
            ],
            AuthChanges.Between(from, to).Select(static change => change.Done));
    }

    private static IEnumerable<(AuthState From, AuthState To)> RoleChanges(int grants)
    {
        // Each range is left out, or has one kind of access.
        var declarations = Permissions.GroupBy(static one => (one.Key, one.RangeEnd)).Aggregate(
            new Permission[][] { [] },
            static (all, range) => [.. all, .. from rest in all from one in range select rest.Append(one).ToArray()]);

        return from stored in StatesAfter(AuthState.Initial.WithRole(new(Role, [])), grants)
               from declared in declarations
               select (stored, stored.WithRole(new(Role, [.. declared])));
    }

    private static IEnumerable<AuthState> StatesAfter(AuthState state, int grants) => grants == 0
        ? [state]
        : Permissions.Select(one => AuthTransitions.Apply(state, new AuthRequest.RoleGrantPermission(Role, one)))
            .SelectMany(next => StatesAfter(next, grants - 1))
            .Prepend(state);

    private static List<AuthState> StatesBetween(AuthState from, AuthState to)
    {
        List<AuthState> states = [from];
        AuthChanges.Between(from, to).ForEach(change => states.Add(AuthTransitions.Apply(states[^1], change.Request)));
        return states;
    }

    private static void Check(bool holds, List<AuthState> states, AuthState declared)
    {
        if (!holds)
        {
            Assert.Fail($"{string.Join(" > ", states.Select(Describe))}, on the way to {Describe(declared)}");
        }

        static string Describe(AuthState state) => $"[{string.Join(", ", PermissionsOf(state).Select(NameOf))}]";

        static string NameOf(Permission one) =>
            $"{one.Type} {Encoding.UTF8.GetString(one.Key.Span)}-{Encoding.UTF8.GetString(one.RangeEnd.Span)}";
    }

    private static IEnumerable<Permission> PermissionsOf(AuthState state) => state.Roles[Role].Permissions;

    private static bool HasOnePermissionPerKey(AuthState state) =>
        PermissionsOf(state).CountBy(static one => one.Key).All(static key => key.Value == 1);

    private static HashSet<Permission> AccessOf(AuthState state) =>
    [
        .. PermissionsOf(state).SelectMany(static one => one.Type == PermissionType.ReadWrite
            ? new[] { one with { Type = PermissionType.Read }, one with { Type = PermissionType.Write } }
            : [one]),
    ];

    private static AuthUser User(string name, string hash, params string[] roles) =>
        new(name, Utf8(hash), HasNoPassword: false, [.. roles]);

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
