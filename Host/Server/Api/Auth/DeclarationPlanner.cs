using System.Collections.Immutable;
using ActorEtcd.Auth;
using Login = System.Collections.Generic.KeyValuePair<string, string>;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <param name="Auth">The new state, which shares what is unchanged.</param>
/// <param name="Applied">What the member has then applied of the current file; null if nothing.</param>
/// <param name="Obstacles">Why the member's file or passwords are not the current ones.</param>
/// <param name="Warnings">What else the operator should know about the new state.</param>
/// <param name="Deferred">The passwords that bcrypt has not got to, which are left to a later plan.</param>
internal sealed record DeclarationPlan(
    AuthState Auth, Declaration? Applied, string[] Obstacles, List<string> Warnings, Login[] Deferred);

/// <summary>
/// Decides what one member's auth file makes of the users, the roles and their record. The member records what it has,
/// and applies each version once, when that is the current one and at least half of the members have it. What a file
/// with <c>prune</c> denies is removed in every plan, also if most of all members have it although it is not current.
/// </summary>
internal sealed class DeclarationPlanner(
    Declaration declared, Declaration? applied, MemberId self, PasswordHashes hashes)
{
    /// <summary>
    /// Whether the file is the current one, if there is a record, and only a comparison of passwords could show a
    /// difference to the cluster.
    /// </summary>
    public static bool IsOrdinaryRestart(Declaration declared, AuthState auth)
    {
        var (file, record) = (declared.File, DeclarationRecord.Decode(auth.Declarations.Memory));
        var limited = file.Prunes ? DeclaredLimits.Impose(file, record, auth, deletesRoles: true) : auth;
        return (auth.Declarations.IsEmpty || record.File.Current == file.Digest)
            && ReferenceEquals(auth, DeclaredGrants.Apply(file, limited))
            && declared.Passwords.Keys.All(
                name => auth.Users[name] is { HasNoPassword: true } or { PasswordHash.IsEmpty: false });
    }

    public async Task<DeclarationPlan> PlanAsync(AuthState auth, DeclaringMembers members)
    {
        var before = DeclarationRecord.Decode(auth.Declarations.Memory).Trimmed(members.All);
        before = before with
        {
            MembersWithoutFile = before.MembersWithoutFile.Union(members.Settled).Remove(self)
                .Except(before.File.Versions.SelectMany(static version => version.Members)),
        };

        // Clients wait for the first users, and until then there is no access to protect.
        var isFirst = !auth.IsEnabled && before.File.Current.IsEmpty;
        var counted = isFirst ? DeclaringMembers.Alone(self) : members.Except(before.MembersWithoutFile);
        var passwords = await CompareAsync(before, auth);
        var record = WithOffer(before, auth, passwords, counted);

        // Most members may have applied their files over this one's.
        var isOutvoted = record.File.Versions.Skip(1).Any(version => counted.IsMajority(version.Members));
        var isUnchanged = applied?.File.Digest == record.File.Current && before.File.Current == record.File.Current;
        var now = isUnchanged && !isOutvoted ? applied : null;
        var isFileInForce = IsInForce(record.File);
        List<string> warnings = [];

        // For a file that is not current, members that have recorded none count too: they may have a newer one.
        var isHeldByMost = members.IsMajority(record.File.HeldBy(self)!.Members);
        var prunes = declared.File.Prunes && (isFileInForce || isHeldByMost);
        auth = prunes ? DeclaredLimits.Impose(declared.File, record, auth, deletesRoles: isFileInForce) : auth;

        // Only a member with the current file knows which of the absent names are still declared.
        record = isFileInForce ? record.WithoutAbsentNames(auth).WithNames(declared.File) : record;
        if (isFileInForce && now is null)
        {
            now = new(declared.File, []);
            auth = DeclaredGrants.Apply(declared.File, auth);
            warnings.AddRange(declared.File.Prunes ? [] : DeclaredGrants.Leftovers(declared.File, record, auth));
        }

        foreach (var (login, _, hash) in passwords.Where(one => IsInForce(record.PasswordsOf(one.Login.Key))))
        {
            // A leaked password must be replaceable beside any file. But only the current file gives a user one.
            var isReplaced = before.PasswordsOf(login.Key).Current != record.PasswordsOf(login.Key).Current
                && record.Users.Contains(login.Key)
                && auth.FindUser(login.Key) is { PasswordHash.IsEmpty: false };
            if (isReplaced || (isFileInForce && !now!.Passwords.Contains(login)))
            {
                auth = WithPassword(auth, login.Key, hash, warnings);
                now = now is null ? null : now with { Passwords = now.Passwords.SetItem(login.Key, login.Value) };
            }
        }

        var encoded = record.Trimmed(members.All).Trimmed(auth).Encode();
        var obstacles = Obstacles(record, passwords.Select(static one => one.Login.Key), counted, prunes);
        var deferred = declared.Passwords.Except(passwords.Select(static one => one.Login));
        return new(auth.WithDeclarations(encoded), now, [.. obstacles], warnings, [.. deferred]);

        bool IsInForce(DeclarationHistory history) => history.HeldBy(self) is { } held
            && held.Fingerprint == history.Current
            && counted.IsAtLeastHalf(held.Members);
    }

    private async Task<List<HashedPassword>> CompareAsync(DeclarationRecord record, AuthState auth)
    {
        var limited = DeclaredLimits.Impose(declared.File, record, auth, deletesRoles: false);
        var granted = DeclaredGrants.Apply(declared.File, limited);
        List<HashedPassword> compared = [];
        foreach (var login in declared.Passwords)
        {
            var (history, stored) = (record.PasswordsOf(login.Key), auth.FindUser(login.Key)?.PasswordHash);

            // A former password must not open new roles.
            var isUrgent = Gains(login.Key);

            // The stored hash stays if it is right, because a new one would end the user's logins.
            if (await FingerprintAsync(login, history, auth, isUrgent) is { } fingerprint
                && await hashes.OfAsync(login, [stored], isUrgent) is { } hash)
            {
                compared.Add(new(login, fingerprint, hash));
            }
        }

        return compared;

        bool Gains(string name) => limited.FindUser(name) is { PasswordHash.IsEmpty: false } user
            && (!ReferenceEquals(user, granted.FindUser(name))
                || user.Roles.Any(role => !ReferenceEquals(limited.FindRole(role), granted.FindRole(role))));
    }

    // A user whose password is unusable or not compared yet keeps the member's last version.
    private DeclarationRecord WithOffer(
        DeclarationRecord record, AuthState auth, List<HashedPassword> passwords, DeclaringMembers members)
    {
        var (digest, hasHadFile) = (declared.File.Digest, record.File.HeldBy(self) is not null);
        record = record with { File = record.File.Offer(self, digest, hasHadFile, members) };
        foreach (var (login, fingerprint, _) in passwords)
        {
            var history = record.PasswordsOf(login.Key);

            // A member's first word on a password never replaces the cluster's with an earlier one, whenever it comes.
            // But a dropped user whom the current file declares again has none to replace.
            var isDeclaredAgain = record.File.Current == digest
                && auth.FindUser(login.Key) is not { PasswordHash.IsEmpty: false };
            var isKnown = history.HeldBy(self) is not null || isDeclaredAgain;
            record = record.With(login.Key, history.Offer(self, fingerprint, isKnown, members.For(login)));
        }

        return record.Passwords.Keys.Except(declared.File.UsersWithPasswords)
            .Aggregate(record, (next, user) => next.With(user, next.PasswordsOf(user).Without(self)));
    }

    private Task<Bytes?> FingerprintAsync(Login login, DeclarationHistory history, AuthState auth, bool isUrgent)
    {
        Bytes?[] candidates =
        [
            history.HeldBy(self)?.Fingerprint,
            .. history.Versions.OrderBy(static one => !one.IsPending).Select(static one => one.Fingerprint),
            auth.FindUser(login.Key)?.PasswordHash,
        ];
        return hashes.OfAsync(login, candidates, isUrgent);
    }

    private static AuthState WithPassword(AuthState auth, string name, Bytes hash, List<string> warnings)
    {
        switch (auth.FindUser(name))
        {
            // A changed password does not bring back a user who was deleted by hand.
            case null:
                return auth;
            case { HasNoPassword: true }:
                warnings.Add($"--auth-file cannot give a password to the user {name}, who was added with "
                    + "--no-password; see 'Declare users in a file' in docs/operating/security.md");
                return auth;
            case var user:
                return hash == user.PasswordHash ? auth : auth.WithUser(user with { PasswordHash = hash });
        }
    }

    private IEnumerable<string> Obstacles(
        DeclarationRecord record, IEnumerable<string> users, DeclaringMembers members, bool prunes)
    {
        var effect = prunes ? "so this one only removes access" : "which stays";
        return users.Order(NameOrder.Instance)
            .Select(user => Obstacle(
                record.PasswordsOf(user), $"password of the user {user}", "which stays", "use a new password"))
            .Prepend(Obstacle(record.File, "--auth-file", effect, "add an empty role with a new name to it"))
            .OfType<string>();

        string? Obstacle(DeclarationHistory history, string what, string outcome, string renewal)
        {
            var held = history.HeldBy(self)!;
            var remedy = "give all members the same files"
                + (members.IsAtLeastHalf(held.Members) ? $", or if the others are down, {renewal}" : "");
            return held switch
            {
                _ when held.Fingerprint == history.Current => null,
                { IsPending: true } => $"this member's {what} applies once most members have it, and "
                    + $"{held.Members.Count} of {members.All.Count} do; {remedy}",
                _ when members.IsMajority(held.Members) => $"the cluster has recorded a newer {what}, {outcome} "
                    + "although most members have this earlier one; give them the newer one, "
                    + $"or to apply this, {renewal}",
                _ => $"the cluster has recorded a newer {what}, which stays unless most members go back to this one; "
                    + remedy,
            };
        }
    }

    /// <param name="Fingerprint">Its version in the record.</param>
    /// <param name="Hash">What the user gets if this version applies.</param>
    private sealed record HashedPassword(Login Login, Bytes Fingerprint, Bytes Hash);
}
