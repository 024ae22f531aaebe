using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ActorEtcd.Auth;

/// <summary>
/// Users, roles and whether auth is enabled. Part of the replicated state. Immutable, so any thread can use it and detect changes by
/// reference.
/// </summary>
internal sealed class AuthState
{
    /// <summary>The state of a new cluster. As in etcd, its revision is 1.</summary>
    public static readonly AuthState Initial = new(
        isEnabled: false,
        revision: 1,
        ImmutableSortedDictionary.Create<string, AuthUser>(NameOrder.Instance),
        ImmutableSortedDictionary.Create<string, AuthRole>(NameOrder.Instance),
        sum: default,
        ImmutableDictionary<string, ulong>.Empty,
        declarations: default);

    /// <summary>By user; null for one with the root role. Computed lazily. Concurrent computations give the same result.</summary>
    private readonly ConcurrentDictionary<string, RangePermissions?> _permissions = new();

    /// <summary>Of all users and roles, updated with every change.</summary>
    private readonly AuthSum _sum;

    /// <summary>
    /// By user, a revision since which the user has had this password. It is not stored, so members may differ, and applying a command
    /// must not depend on it.
    /// </summary>
    private readonly ImmutableDictionary<string, ulong> _passwordRevisions;

    /// <summary>The digest is kept, because the state's is asked for often.</summary>
    private readonly (Bytes Record, ulong Digest) _declarations;

    private AuthState(
        bool isEnabled,
        ulong revision,
        ImmutableSortedDictionary<string, AuthUser> users,
        ImmutableSortedDictionary<string, AuthRole> roles,
        AuthSum sum,
        ImmutableDictionary<string, ulong> passwordRevisions,
        (Bytes, ulong) declarations)
    {
        IsEnabled = isEnabled;
        Revision = revision;
        Users = users;
        Roles = roles;
        _sum = sum;
        _passwordRevisions = passwordRevisions;
        _declarations = declarations;
    }

    public bool IsEnabled { get; }

    /// <summary>Grows with every change of users and roles.</summary>
    public ulong Revision { get; }

    /// <summary>The users by name, sorted.</summary>
    public ImmutableSortedDictionary<string, AuthUser> Users { get; }

    /// <summary>The roles by name, sorted.</summary>
    public ImmutableSortedDictionary<string, AuthRole> Roles { get; }

    /// <summary>The digest for divergence checks. It includes the revision only while auth is enabled.</summary>
    public ulong Digest => StateHash.Mix(_sum.Digest, IsEnabled ? Revision : 0);

    internal long MemoryBytes => _sum.Bytes + Declarations.Length;

    /// <summary>
    /// The record of what auth files have declared, or nothing. Only the members that apply such a file interpret it.
    /// It is no part of <see cref="Revision"/>, <see cref="Digest"/> or <see cref="AuthStateCodec"/>.
    /// </summary>
    internal Bytes Declarations => _declarations.Record;

    /// <summary>0 without a record.</summary>
    internal ulong DeclarationsDigest => _declarations.Digest;

    public AuthUser? FindUser(string name) => Users.GetValueOrDefault(name);

    public AuthRole? FindRole(string name) => Roles.GetValueOrDefault(name);

    public AuthState WithEnabled(bool isEnabled, ulong revision)
        => new(isEnabled, revision, Users, Roles, _sum, _passwordRevisions, _declarations);

    internal AuthState WithDeclarations(Bytes record)
    {
        var digest = record.IsEmpty ? 0 : StateHash.Mix(1, record.Span);
        return record == Declarations
            ? this
            : new(IsEnabled, Revision, Users, Roles, _sum, _passwordRevisions, (record, digest));
    }

    public AuthState WithUser(AuthUser user) => new(
        IsEnabled,
        Revision + 1,
        Users.SetItem(user.Name, user),
        Roles,
        _sum - AuthSum.Of(FindUser(user.Name)) + AuthSum.Of(user),
        FindUser(user.Name) is { } known && known.PasswordHash == user.PasswordHash ? _passwordRevisions : _passwordRevisions.SetItem(user.Name, Revision + 1),
        _declarations);

    public AuthState WithoutUser(string name) => new(
        IsEnabled,
        Revision + 1,
        Users.Remove(name),
        Roles,
        _sum - AuthSum.Of(FindUser(name)),
        _passwordRevisions.Remove(name),
        _declarations);

    public AuthState WithRole(AuthRole role) => new(
        IsEnabled,
        Revision + 1,
        Users,
        Roles.SetItem(role.Name, role),
        _sum - AuthSum.Of(FindRole(role.Name)) + AuthSum.Of(role),
        _passwordRevisions,
        _declarations);

    /// <summary>Deletes the role and revokes it from all users.</summary>
    public AuthState WithoutRole(string name)
    {
        var users = Users.ToBuilder();
        var sum = _sum - AuthSum.Of(FindRole(name));
        foreach (var holder in Users.Values.Where(user => user.HasRole(name)))
        {
            var left = holder with { Roles = holder.Roles.Remove(name) };
            users[holder.Name] = left;
            sum += AuthSum.Of(left) - AuthSum.Of(holder);
        }

        return new(
            IsEnabled, Revision + 1, users.ToImmutable(), Roles.Remove(name), sum, _passwordRevisions, _declarations);
    }

    /// <summary>Users and roles from elsewhere, such as a checkpoint.</summary>
    public static AuthState Of(bool isEnabled, ulong revision, IEnumerable<AuthUser> users, IEnumerable<AuthRole> roles)
    {
        var allUsers = Initial.Users.SetItems(users.Select(static user => KeyValuePair.Create(user.Name, user)));
        var allRoles = Initial.Roles.SetItems(roles.Select(static role => KeyValuePair.Create(role.Name, role)));
        AuthSum sum = default;
        foreach (var user in allUsers.Values)
        {
            sum += AuthSum.Of(user);
        }

        foreach (var role in allRoles.Values)
        {
            sum += AuthSum.Of(role);
        }

        var passwordRevisions = allUsers.Keys.ToImmutableDictionary(static name => name, _ => revision);
        return new(isEnabled, revision, allUsers, allRoles, sum, passwordRevisions, declarations: default);
    }

    /// <summary>Whether the requester has the root role.</summary>
    public EtcdError CheckAdmin(AuthInfo? requester)
    {
        if (!IsEnabled)
        {
            return EtcdError.None;
        }

        if (requester is null || requester.User.Length == 0)
        {
            return EtcdError.UserEmpty;
        }

        return FindUser(requester.User) switch
        {
            null => EtcdError.UserNotFound,
            var user when PermissionsOf(user) is null => EtcdError.None,
            _ => EtcdError.PermissionDenied,
        };
    }

    /// <summary>Whether the requester is a user. A certificate keeps its name after that user is deleted.</summary>
    internal EtcdError CheckUser(AuthInfo? requester) => !IsEnabled ? EtcdError.None
        : requester is null ? EtcdError.UserEmpty
        : Users.ContainsKey(requester.User) ? EtcdError.None
        : EtcdError.PermissionDenied;

    public EtcdError CheckRead(AuthInfo? requester, Bytes key, Bytes rangeEnd)
        => Check(requester, key, rangeEnd, isWrite: false);

    public EtcdError CheckWrite(AuthInfo? requester, Bytes key, Bytes rangeEnd)
        => Check(requester, key, rangeEnd, isWrite: true);

    /// <summary>Whether the requester's user may have been deleted, or got another password, since it logged in.</summary>
    internal bool IsSuperseded(AuthInfo requester)
        => requester.Revision < Revision && requester.Revision < _passwordRevisions.GetValueOrDefault(requester.User, Revision);

    /// <summary>Checks many keys in a time that depends on the user's permissions, not on the number of keys.</summary>
    internal EtcdError CheckAll(AuthInfo? requester, SortedSet<Bytes>? keys, bool isWrite)
    {
        if (keys is not { Count: > 0 } || CheckAdmin(requester) == EtcdError.None)
        {
            return EtcdError.None;
        }

        var error = Check(requester, keys.Min, default, isWrite);
        return error != EtcdError.None || PermissionsOf(Users[requester!.User])!.CoversAll(keys, isWrite)
            ? error
            : EtcdError.PermissionDenied;
    }

    private EtcdError Check(AuthInfo? requester, Bytes key, Bytes rangeEnd, bool isWrite)
    {
        if (!IsEnabled)
        {
            return EtcdError.None;
        }

        if (requester is null || requester.Revision == 0)
        {
            return EtcdError.UserEmpty;
        }

        if (requester.Revision < Revision)
        {
            return EtcdError.AuthOldRevision;
        }

        if (FindUser(requester.User) is not { } user)
        {
            return EtcdError.PermissionDenied;
        }

        var isAllowed = PermissionsOf(user) is not { } permissions
            || (isWrite ? permissions.CanWrite(key, rangeEnd) : permissions.CanRead(key, rangeEnd));
        return isAllowed ? EtcdError.None : EtcdError.PermissionDenied;
    }

    // Everything that reads the user's roles is cached, so that an operation's cost does not grow with their number.
    private RangePermissions? PermissionsOf(AuthUser user)
    {
        if (!_permissions.TryGetValue(user.Name, out var permissions))
        {
            permissions = user.IsRoot
                ? null
                : RangePermissions.Of(user.Roles.Select(FindRole).OfType<AuthRole>().SelectMany(static role => role.Permissions));
            _permissions.TryAdd(user.Name, permissions);
        }

        return permissions;
    }
}
