using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Api.Auth;

public sealed class AuthChangesSpec
{
    [Fact]
    public void Every_kind_of_change_has_its_line()
    {
        var from = AuthState.Initial.WithRole(new("gone", []))
            .WithRole(new("old", [On("a", PermissionType.ReadWrite), On("b", PermissionType.Read)]))
            .WithUser(User("changed", "one", "old")).WithUser(User("left", "one", "gone"))
            .WithUser(User("locked", "one", "gone"));
        var to = from.WithoutUser("left").WithoutRole("gone")
            .WithRole(new("new", [])).WithRole(new("old", [On("a", PermissionType.Read)]))
            .WithUser(User("added", "one")).WithUser(User("changed", "two", "new")).WithUser(User("locked", ""));

        Assert.Equal(
            [
                "deleted the user left", "deleted the role gone, and took it from locked",
                "revoked the role old from the user changed", "revoked a permission of the role old",
                "added the user added", "changed the password of the user changed",
                "removed the password of the user locked", "added the role new", "set a permission of the role old",
                "granted the role new to the user changed",
            ],
            AuthChanges.Describe(from, DeclareUsersRequest.Between(from, to)));
    }

    private static Permission On(string key, PermissionType type) => new(type, Bytes.FromUtf8(key), Bytes.Empty);

    private static AuthUser User(string name, string hash, params string[] roles) =>
        new(name, Bytes.FromUtf8(hash), HasNoPassword: false, [.. roles]);
}
