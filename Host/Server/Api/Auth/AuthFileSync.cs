using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Host.Config;
using ActorEtcd.Messages;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Applies one member's auth file to the cluster. Members may do this concurrently, and after a crash.
/// <para>
/// The record needs a feature level, and an upgrade alone must not put that in use. So the record begins when a file
/// first changes something or asks to prune. Until all members support it, ordinary requests make the changes.
/// </para>
/// </summary>
internal sealed class AuthFileSync(AuthFile source, IAuthCluster cluster, Bcrypt bcrypt, ILogger logger)
{
    /// <summary>
    /// The refreshes after its start in which a member still applies a file that becomes current. The others may not
    /// have recorded their part of a rollback yet.
    /// </summary>
    public const int RollbackChecks = 3;

    private bool _isRegistered;
    private bool _wantsRecord;
    private bool _wasOrphaned;
    private int _rollbackChecks;
    private Bytes _recorded = source.Started.Digest;
    private string[] _problems = [];

    /// <summary>Whether the record has a newer version of this member's file, or of one of its passwords.</summary>
    public bool IsSuperseded
    {
        get
        {
            var record = DeclarationRecord.Decode(cluster.Auth.Declarations.Memory);
            return Started.UsersWithPasswords
                .Select(user => record.Passwords.GetValueOrDefault(user, DeclarationHistory.Empty))
                .Append(record.File)
                .Any(history => history.IsSupersededAt(cluster.Self));
        }
    }

    private AuthFile Started => source.Started;

    private DeclarationHistory Files => DeclarationRecord.DecodeFile(cluster.Auth.Declarations.Memory);

    private bool HasRecord => !cluster.Auth.Declarations.IsEmpty;

    /// <summary>Applies the file, unless this process has done so, and enables auth.</summary>
    /// <exception cref="ConfigException">Auth is disabled, and a password file is unusable.</exception>
    public async Task StartAsync()
    {
        await cluster.LinearizeAsync();
        if (source.AppliedPasswords is not null)
        {
            return;
        }

        source.Started = source.ReadAgain();
        _recorded = Started.Digest;
        var (passwords, problems) = Started.ReadPasswords();
        if (!cluster.Auth.IsEnabled && problems is [var problem, ..])
        {
            throw new ConfigException(problem);
        }

        Report(problems);
        _rollbackChecks = await RunAsync(DeclarationStep.Start, Started.Digest, passwords) ? 0 : RollbackChecks;

        // This comes last, so that the first client finds its user complete. Every file asks for it, so a superseded
        // one may do it too.
        if (!cluster.Auth.IsEnabled)
        {
            await cluster.SubmitAsync(new AuthRequest.Enable());
            Log("enabled auth");
        }

        source.AppliedPasswords = passwords;
    }

    /// <summary>
    /// Applies changed password files, and adds the member to a record that began after its start. It also records an
    /// edited file: a version that only waits for a restart must not pass for a new one after a later change.
    /// </summary>
    public async Task RefreshAsync()
    {
        // The paths are those of the edit too: one that it has dropped may get another user's password.
        var (applied, edit) = (source.AppliedPasswords!, source.ReadAgain());
        var (passwords, problems) = edit.ReadPasswords();
        Report(problems);
        var pending = passwords.Keys.Except(Started.UsersWithPasswords).ToArray();
        if (!_isRegistered && await MayRegisterAsync(applied, passwords.RemoveRange(pending).Except(applied).Any()))
        {
            await cluster.LinearizeAsync();
            await RunAsync(DeclarationStep.Register, edit.Digest, applied);
        }

        // Without a record, what only waits for a restart is of no concern.
        var onDisk = _isRegistered ? edit.Digest : Started.Digest;
        passwords = _isRegistered ? passwords : passwords.RemoveRange(pending);
        var changed = passwords.Except(applied).ToImmutableDictionary();
        if (onDisk != _recorded || !changed.IsEmpty)
        {
            await cluster.LinearizeAsync();
            await RunAsync(DeclarationStep.Reload, onDisk, changed);
            if (onDisk != _recorded)
            {
                Log("recorded an edit of the file; its users and roles change only when a member starts");
            }

            (source.AppliedPasswords, _recorded) = (applied.SetItems(changed), onDisk);
        }

        if (_rollbackChecks > 0 && onDisk == Started.Digest && Files.IsCurrentAt(cluster.Self))
        {
            await cluster.LinearizeAsync();
            await RunAsync(DeclarationStep.Start, onDisk, passwords);
            _rollbackChecks = 0;
        }

        _rollbackChecks = Math.Max(0, _rollbackChecks - 1);
        WarnIfOrphaned();
    }

    // A rollback that removes the only member with the new file restarts no other one.
    private void WarnIfOrphaned()
    {
        var isOrphaned = Files.Trimmed([cluster.Self, .. cluster.Members], versionsKept: 1).IsOrphaned;
        if (isOrphaned && !_wasOrphaned)
        {
            logger.LogWarning("no member has the current --auth-file, whose users and roles still apply; "
                + "to replace it, add an empty role to the file that you want, and restart a member with that");
        }

        _wasOrphaned = isOrphaned;
    }

    private async Task<bool> MayRegisterAsync(ImmutableDictionary<string, string> applied, bool hasChange)
    {
        if (HasRecord || !cluster.SupportsRecord)
        {
            return HasRecord;
        }

        if (_wantsRecord && !hasChange)
        {
            // The first file in the record counts as current, which it is not if another has changed the users since.
            await cluster.LinearizeAsync();
            var auth = cluster.Auth;
            var planner = PlannerOf(Started.Digest, applied);
            var (wanted, _) = await planner.PlanAsync(DeclarationStep.Start, auth, [cluster.Self]);
            _wantsRecord = !DeclareUsersRequest.Between(auth, wanted).ChangesAccess;
        }

        return _wantsRecord || hasChange;
    }

    private DeclarationPlanner PlannerOf(Bytes onDisk, ImmutableDictionary<string, string> passwords)
        => new(Started, onDisk, passwords, cluster.Self, bcrypt);

    /// <returns>Whether the member's file was the current one.</returns>
    private async Task<bool> RunAsync(DeclarationStep step, Bytes onDisk, ImmutableDictionary<string, string> passwords)
    {
        var planner = PlannerOf(onDisk, passwords);
        while (true)
        {
            var auth = cluster.Auth;
            var (wanted, warnings) = await planner.PlanAsync(step, auth, [cluster.Self, .. cluster.Members]);
            if (await TryChangeAsync(auth, wanted, needsRecord: Started.Prunes || step != DeclarationStep.Start))
            {
                warnings.ForEach(warning => logger.LogWarning("{Warning}", warning));
                return DeclarationRecord.DecodeFile(wanted.Declarations.Memory).IsCurrentAt(cluster.Self);
            }

            await cluster.LinearizeAsync();
        }
    }

    /// <returns>False if another change came first.</returns>
    private async Task<bool> TryChangeAsync(AuthState auth, AuthState wanted, bool needsRecord)
    {
        var request = DeclareUsersRequest.Between(auth, wanted);
        var changes = AuthChanges.Between(auth, wanted);
        _wantsRecord |= needsRecord || request.ChangesAccess;
        if (auth.Declarations.IsEmpty && !(_wantsRecord && cluster.SupportsRecord))
        {
            if (auth.IsEnabled && request.ChangesAccess)
            {
                logger.LogWarning(
                    "the cluster cannot record this change of --auth-file, because a member is disconnected or older "
                    + "than 0.7.0; give each member this file and its passwords before it next starts, or it brings "
                    + "back its own");
            }

            return await TryChangeWithoutRecordAsync(changes);
        }

        try
        {
            if (request.ChangesAccess || wanted.Declarations != auth.Declarations)
            {
                await cluster.SubmitAsync(request);
            }
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.AuthOldRevision)
        {
            return false;
        }

        changes.ForEach(change => Log(change.Done));
        _isRegistered = true;
        return true;
    }

    private async Task<bool> TryChangeWithoutRecordAsync(List<(AuthRequest Request, string Done)> changes)
    {
        foreach (var (request, done) in changes)
        {
            if (HasRecord)
            {
                return false;
            }

            await cluster.SubmitAsync(request);
            Log(done);
        }

        return true;
    }

    private void Report(string[] problems)
    {
        foreach (var problem in problems.Except(_problems))
        {
            logger.LogWarning("--auth-file leaves a password unchanged until its file is usable: {Reason}", problem);
        }

        _problems = problems;
    }

    private void Log(string change) => logger.LogInformation("--auth-file: {Change}", change);
}
