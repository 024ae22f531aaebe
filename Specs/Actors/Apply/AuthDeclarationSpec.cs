using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Messages;
using Xunit;

namespace ActorEtcd.Specs.Actors.Apply;

public sealed class AuthDeclarationSpec
{
    private static readonly AuthUser App = new("app", "hash", HasNoPassword: false, []);

    private readonly AppliedStore _store = new();

    public AuthDeclarationSpec()
    {
        var root = new AuthUser("root", "hash", HasNoPassword: false, ["root"]);
        _store.Apply(Declare("first") with { Users = [root, App], Roles = [new("r", [])] }, new AuthRequest.Enable());
    }

    private AuthState Auth => _store.Applier.Auth;

    [Fact]
    public void Declaration_changes_users_roles_and_the_record_at_once()
    {
        var request = Declare("second") with { DeletedUsers = ["app"], DeletedRoles = ["r"], Roles = [new("s", [])] };
        Assert.Equal(EtcdError.None, ErrorOf(request));
        Assert.Equal(["root", "s"], Auth.Users.Keys.Concat(Auth.Roles.Keys));
        Assert.Equal("second", Auth.Declarations);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Declaration_planned_before_another_change_is_refused(bool isOfRecord)
    {
        var late = Declare("late");
        Assert.Equal(EtcdError.None, ErrorOf(isOfRecord ? Declare("second") : new AuthRequest.RoleAdd("s")));
        AssertRefused(EtcdError.AuthOldRevision, late);
    }

    [Fact]
    public void Declaration_that_would_lose_root_is_refused()
    {
        AssertRefused(EtcdError.InvalidAuthMgmt, Declare("second") with { DeletedUsers = ["root"] });
        AssertRefused(EtcdError.InvalidAuthMgmt, Declare("second") with { Users = [App with { Name = "root" }] });
    }

    [Fact]
    public void Declaration_without_root_is_applied_while_auth_is_disabled()
    {
        Assert.Equal(EtcdError.None, ErrorOf(new AuthRequest.Disable()));
        Assert.Equal(EtcdError.None, ErrorOf(Declare("second") with { DeletedUsers = ["root"] }));
    }

    [Fact]
    public void Record_that_is_unchanged_keeps_the_state_and_an_empty_one_has_no_digest()
    {
        Assert.Same(Auth, Auth.WithDeclarations("first"));
        Assert.Equal(0UL, Auth.WithDeclarations(Bytes.Empty).DeclarationsDigest);
    }

    [Fact]
    public void Declaration_of_another_user_than_root_is_refused()
        => Assert.Equal(EtcdError.PermissionDenied, ErrorOf(Declare("second"), new("app", Auth.Revision)));

    [Fact]
    public void Declaration_under_an_alarm_is_applied()
    {
        _store.Apply(new AlarmRequest(AlarmAction.Activate, new MemberId(1), AlarmType.Corrupt));
        Assert.Equal(EtcdError.None, ErrorOf(Declare("second")));
    }

    [Fact]
    public void Record_alone_changes_the_state_digest_but_ends_no_login()
    {
        var (digest, revision) = (_store.Applier.StateDigest, Auth.Revision);
        Assert.Equal(EtcdError.None, ErrorOf(Declare("second")));
        Assert.NotEqual(digest, _store.Applier.StateDigest);
        Assert.Equal(revision, Auth.Revision);
    }

    [Fact]
    public void Standby_accepts_only_the_record()
    {
        Assert.False(StandbyGuard.IsWrite(Declare("second")));
        Assert.True(StandbyGuard.IsWrite(Declare("second") with { Users = [App] }));
    }

    private DeclareUsersRequest Declare(string record) => new(Auth.Revision, Auth.DeclarationsDigest, record);

    private void AssertRefused(EtcdError error, DeclareUsersRequest request)
    {
        var before = Auth;
        Assert.Equal(error, ErrorOf(request));
        Assert.Same(before, Auth);
    }

    private EtcdError ErrorOf(RaftCommand command, AuthInfo? requester = null)
    {
        _store.Apply(_store.EntryOf(command, requester: requester ?? AuthInfo.Internal));
        return _store.Apply().Outcomes[0].Error;
    }
}
