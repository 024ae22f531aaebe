using System.Collections.Immutable;
using ActorEtcd.Auth;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>Why a member compares its auth file with the cluster's users.</summary>
internal enum DeclarationStep
{
    /// <summary>The member starts, and applies everything that is not superseded.</summary>
    Start,

    /// <summary>The member applied its file before the cluster kept a record. It only adds itself to that.</summary>
    Register,

    /// <summary>Password files have changed. Nothing but those passwords is applied.</summary>
    Reload,
}

/// <summary>Decides what one member's auth file makes of the users, the roles and their record.</summary>
/// <param name="passwords">The passwords that the step concerns, by user.</param>
internal sealed class DeclarationPlanner(
    AuthFile file, ImmutableDictionary<string, string> passwords, MemberId self, Bcrypt bcrypt)
{
    // A conflict with another member repeats the plan, which must then be quick.
    private readonly Dictionary<(Bytes Hash, string Password), bool> _comparisons = [];
    private readonly Dictionary<string, Bytes> _hashes = [];

    /// <returns>The new state, which shares what is unchanged, and what the operator should know about it.</returns>
    public async Task<(AuthState Auth, List<string> Warnings)> PlanAsync(
        DeclarationStep step, AuthState auth, MemberId[] members)
    {
        List<string> warnings = [];
        var record = WithFile(DeclarationRecord.Decode(auth.Declarations.Memory).Trimmed(members), step);
        var isCurrent = record.File.IsCurrentAt(self);
        if (!isCurrent && step != DeclarationStep.Register)
        {
            warnings.Add("the cluster has applied a newer --auth-file, so this member applies only changed "
                + "passwords; restart it with the current file. A rollback applies once every member has restarted");
        }

        // The last member with the current file may have left, and a leaked password must still be replaceable. But a
        // superseded file gives no password to a user who has lost it.
        string[] users = isCurrent || step == DeclarationStep.Register
            ? [.. passwords.Keys]
            : [.. passwords.Keys.Where(name => HasDeclaredPassword(name, record, auth))];
        var before = record.Passwords;
        record = await WithPasswordsAsync(users, record, auth, step);
        if (isCurrent && step == DeclarationStep.Start)
        {
            auth = DeclaredGrants.Apply(file, record, auth);
            warnings.AddRange(DeclaredGrants.Leftovers(file, record, auth));
        }

        if (step != DeclarationStep.Register)
        {
            var changed = users.Where(name => isCurrent || IsSuperseding(name));
            auth = await SetPasswordsAsync(changed, record, auth, warnings);
        }
        else if (!isCurrent || users.Any(name => !record.Passwords[name].IsCurrentAt(self)))
        {
            // Nothing tells which is newer: that member may have returned with files from before a change.
            warnings.Add("the record of auth files began with another member's --auth-file or passwords, which differ "
                + "from this member's and now apply; if they are outdated, give that member the current ones and "
                + "restart it, and otherwise do so for this member");
        }

        return (auth.WithDeclarations(Trimmed(record, auth, members).Encode()), warnings);

        bool IsSuperseding(string name)
            => record.Passwords[name].Versions[0].Fingerprint != before[name].Versions[0].Fingerprint;
    }

    private static bool HasDeclaredPassword(string name, DeclarationRecord record, AuthState auth)
        => record.Passwords.ContainsKey(name) && auth.FindUser(name) is { PasswordHash.IsEmpty: false };

    private DeclarationRecord WithFile(DeclarationRecord record, DeclarationStep step)
    {
        var supersedes = step == DeclarationStep.Start;
        if (record.File.Versions.FirstOrDefault(version => version.Fingerprint == file.Digest) is { } known)
        {
            record = record with { File = record.File.With(self, known, supersedes) };
            return record.File.IsCurrentAt(self) ? WithNames(record) : record;
        }

        return WithNames(record with { File = record.File.WithNew(self, file.Digest, supersedes) });
    }

    private DeclarationRecord WithNames(DeclarationRecord record) => record with
    {
        Users = record.Users.Union(file.Users.Select(static user => user.Name)),
        Roles = record.Roles.Union(file.Roles.Select(static role => role.Name)),
    };

    private async Task<DeclarationRecord> WithPasswordsAsync(
        string[] users, DeclarationRecord record, AuthState auth, DeclarationStep step)
    {
        foreach (var name in users)
        {
            // Beside a superseded file, a password is a change only if the member is known to have had another.
            var history = record.Passwords.GetValueOrDefault(name, DeclarationHistory.Empty);
            var supersedes = step != DeclarationStep.Register && (record.File.IsCurrentAt(self) || history.Knows(self));
            history = await FindAsync(history, passwords[name]) is { } known
                ? history.With(self, known, supersedes)
                : history.WithNew(self, await HashAsync(name, auth), supersedes);
            record = record with { Passwords = record.Passwords.SetItem(name, history) };
        }

        return record;
    }

    private async Task<AuthState> SetPasswordsAsync(
        IEnumerable<string> users, DeclarationRecord record, AuthState auth, List<string> warnings)
    {
        // A reload does not bring back a user who was deleted by hand.
        foreach (var user in users.Select(auth.FindUser).OfType<AuthUser>().ToArray())
        {
            if (user.HasNoPassword)
            {
                warnings.Add($"--auth-file cannot give a password to the user {user.Name}, who was added with "
                    + "--no-password; see 'Declare users in a file' in docs/operating/security.md");
            }
            else if (!record.Passwords[user.Name].IsCurrentAt(self))
            {
                warnings.Add($"the cluster has applied a newer password of the user {user.Name}, which stays; "
                    + "put that into this member's password file. An earlier one applies once every member has it");
            }
            else if (await HashAsync(user.Name, auth) is var hash && hash != user.PasswordHash)
            {
                auth = auth.WithUser(user with { PasswordHash = hash });
            }
        }

        return auth;
    }

    private DeclarationRecord Trimmed(DeclarationRecord record, AuthState auth, MemberId[] members)
    {
        record = record.Trimmed(members);

        // A dropped user's passwords are needed for as long as a member's file may still declare that user.
        var isSettled = record.File.IsCurrentAt(self) && !record.File.HasLaggingMember;
        var dropped = isSettled ? record.Passwords.Keys.Except(file.Users.Select(static user => user.Name)) : [];
        return new(
            record.File,
            record.Passwords.RemoveRange(dropped),
            record.Users.Intersect(auth.Users.Keys),
            record.Roles.Intersect(auth.Roles.Keys));
    }

    private async Task<DeclaredVersion?> FindAsync(DeclarationHistory history, string password)
    {
        foreach (var version in history.Versions)
        {
            if (await IsOfAsync(version.Fingerprint, password))
            {
                return version;
            }
        }

        return null;
    }

    // The stored hash stays if it is right, because a new one would end the user's logins.
    private async Task<Bytes> HashAsync(string name, AuthState auth)
    {
        if (auth.FindUser(name) is { } stored && await IsOfAsync(stored.PasswordHash, passwords[name]))
        {
            return stored.PasswordHash;
        }

        return _hashes.TryGetValue(name, out var hash) ? hash : _hashes[name] = await bcrypt.HashAsync(passwords[name]);
    }

    private async Task<bool> IsOfAsync(Bytes hash, string password)
        => _comparisons.TryGetValue((hash, password), out var isOf)
            ? isOf
            : _comparisons[(hash, password)] = await bcrypt.IsOfAsync(hash, password);
}
