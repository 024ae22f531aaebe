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

    /// <summary>Files have changed under the running member. It records that, and applies only passwords.</summary>
    Reload,
}

/// <summary>Decides what one member's auth file makes of the users, the roles and their record.</summary>
/// <param name="file">The file with which the member started.</param>
/// <param name="onDisk">The digest of the file as it is now.</param>
/// <param name="passwords">The passwords that the step concerns, by user.</param>
internal sealed class DeclarationPlanner(
    AuthFile file, Bytes onDisk, ImmutableDictionary<string, string> passwords, MemberId self, Bcrypt bcrypt)
{
    // A conflict with another member repeats the plan, which must then be quick.
    private readonly Dictionary<(Bytes Hash, string Password), bool> _comparisons = [];
    private readonly Dictionary<string, Bytes> _hashes = [];

    /// <returns>The new state, which shares what is unchanged, and what the operator should know about it.</returns>
    public async Task<(AuthState Auth, List<string> Warnings)> PlanAsync(
        DeclarationStep step, AuthState auth, MemberId[] members)
    {
        List<string> warnings = [];
        var before = DeclarationRecord.Decode(auth.Declarations.Memory).Trimmed(members);
        var record = await WithPasswordsAsync(WithFile(before, step), auth, step);
        var isCurrent = IsCurrent(record);
        warnings.AddRange(Rollbacks(before, record));
        if (!record.File.IsCurrentAt(self) && step != DeclarationStep.Register)
        {
            warnings.Add("the cluster has recorded a newer --auth-file, so this member applies only changed passwords; "
                + "give it the current file. To roll back, give most members the earlier file and restart one; "
                + "if this warning stays, add an empty role, which makes it a new file");
        }

        if (isCurrent && step == DeclarationStep.Start)
        {
            auth = DeclaredGrants.Apply(file, record, auth);
            warnings.AddRange(DeclaredGrants.Leftovers(file, record, auth));
        }

        if (step != DeclarationStep.Register)
        {
            // A leaked password must be replaceable at any member. But only the current file gives a user one.
            var changed = passwords.Keys.Where(name => isCurrent || IsReplaced(name));
            auth = await SetPasswordsAsync(changed, record, auth, warnings);
        }
        else if (!record.File.IsCurrentAt(self) || passwords.Keys.Any(IsSuperseded))
        {
            // Nothing tells which is newer: that member may have returned with files from before a change.
            warnings.Add("the record of auth files began with another member's --auth-file or passwords, which differ "
                + "from this member's and now apply; if they are outdated, give that member the current ones and "
                + "restart it, and otherwise do so for this member");
        }

        return (auth.WithDeclarations(Trimmed(record, auth, members).Encode()), warnings);

        bool IsSuperseded(string name) => record.Passwords[name].IsSupersededAt(self);

        bool IsReplaced(string name) => before.Users.Contains(name)
            && auth.FindUser(name) is { PasswordHash.IsEmpty: false }
            && before.Passwords.TryGetValue(name, out var history)
            && history.Current != record.Passwords[name].Current;
    }

    private static IEnumerable<string> Rollbacks(DeclarationRecord before, DeclarationRecord after)
    {
        return before.Passwords
            .Where(one => IsRolledBack(one.Value, after.Passwords[one.Key]))
            .Select(static one => $"password of the user {one.Key}")
            .Concat(IsRolledBack(before.File, after.File) ? ["--auth-file"] : [])
            .Select(static what => $"most members have an earlier {what}, which is therefore the current one again");

        static bool IsRolledBack(DeclarationHistory before, DeclarationHistory after)
            => before.Current != after.Current && before.Find(after.Current) is not null;
    }

    /// <summary>Whether the member started with the current file, and still has it.</summary>
    private bool IsCurrent(DeclarationRecord record) => record.File.IsCurrentAt(self) && onDisk == file.Digest;

    private DeclarationRecord WithFile(DeclarationRecord record, DeclarationStep step)
    {
        var isUnrecorded = record.File.Find(file.Digest) is null;
        var files = step == DeclarationStep.Register ? With(record.File, file.Digest, supersedes: false) : record.File;

        // An edit that waits for a restart is newer than the member's own file, but maybe not than another's.
        var supersedes = step != DeclarationStep.Register || files.IsCurrentAt(self);
        record = record with { File = With(files, onDisk, supersedes) };
        return step != DeclarationStep.Reload && (isUnrecorded || IsCurrent(record)) ? WithNames(record) : record;

        DeclarationHistory With(DeclarationHistory history, Bytes digest, bool supersedes)
            => history.Find(digest) is { } known
                ? history.With(self, known, supersedes)
                : history.WithNew(self, digest, supersedes);
    }

    private DeclarationRecord WithNames(DeclarationRecord record) => record with
    {
        Users = record.Users.Union(file.Users.Select(static user => user.Name)),
        Roles = record.Roles.Union(file.Roles.Select(static role => role.Name)),
    };

    private async Task<DeclarationRecord> WithPasswordsAsync(
        DeclarationRecord record, AuthState auth, DeclarationStep step)
    {
        foreach (var name in passwords.Keys)
        {
            // Beside a superseded file, a password is a change only if the member is known to have had another.
            var history = record.Passwords.GetValueOrDefault(name, DeclarationHistory.Empty);
            var supersedes = step == DeclarationStep.Reload
                || (step == DeclarationStep.Start && (record.File.IsCurrentAt(self) || history.Knows(self)));
            if (await FindAsync(history, passwords[name]) is { } known)
            {
                history = history.With(self, known, supersedes);
            }
            else if (supersedes || step == DeclarationStep.Register || history.Versions.IsEmpty)
            {
                // Otherwise it stays unrecorded, so that it is still new when the member gets the current file.
                history = history.WithNew(self, await HashAsync(name, auth), supersedes);
            }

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
                warnings.Add($"the cluster has recorded a newer password of the user {user.Name}, which stays; "
                    + "put that into this member's password file. To roll back, give most members the earlier one; "
                    + "if that does not help, use a new password");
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

        var declared = file.Users.Select(static user => user.Name);
        var dropped = IsCurrent(record) ? record.Passwords.Keys.Except(declared) : [];
        return new(
            record.File,
            record.Passwords.RemoveRange(dropped.Skip(DeclarationRecord.DroppedUsersKept)),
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
