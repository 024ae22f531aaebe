using System.Collections.Immutable;
using ActorEtcd.Auth;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Config;
using ActorEtcd.Messages;
using Microsoft.Extensions.Logging;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>
/// Carries out the plans for one member's auth file. Members may do this concurrently, and after a crash.
/// <para>
/// Invariant: once auth is enabled, a plan gives bcrypt only <see cref="HashingTime"/>, apart from the users to whom it
/// gives more access. However many passwords there are, a file that only revokes therefore applies in a second or two.
/// </para>
/// </summary>
internal sealed class AuthFileSync(
    AuthFile source, IAuthCluster cluster, IPasswordHasher hasher, TimeProvider time, ILogger logger)
{
    /// <summary>The refreshes after which a connected member that has recorded no file counts as having none.</summary>
    public const int RefreshesToRecord = 10;

    private const string AuthDisabled = "auth is disabled in spite of --auth-file, so every client has full access; "
        + "run 'etcdctl auth enable', or restart a member";

    /// <summary>Attempts that have not finished a plan for so long are reported.</summary>
    public static readonly TimeSpan OverdueTime = TimeSpan.FromSeconds(10);

    private const long Never = long.MaxValue;

    private static readonly TimeSpan HashingTime = TimeSpan.FromSeconds(1);

    /// <summary>The members that were seen alive since files were read that are not recorded yet.</summary>
    private readonly HashSet<MemberId> _witnesses = [];

    private ImmutableDictionary<KeyValuePair<string, string>, ImmutableHashSet<MemberId>> _earlierWitnesses = [];
    private Dictionary<MemberId, long> _recordsSince = [];
    private Declaration? _read;
    private long _readAt;
    private long _refreshes;
    private long _unfinishedSince = Never;
    private volatile bool _isReading;
    private volatile bool _isReady = source.HasStarted;
    private volatile string[] _problems = [];
    private volatile string[] _obstacles = [];

    /// <summary>
    /// Whether a file of this member is unusable or not the current one, its plans hang or keep failing, or auth has
    /// been disabled.
    /// </summary>
    public bool IsUnapplied => _problems.Length + _obstacles.Length > 0
        || (Volatile.Read(ref _unfinishedSince) is not Never and var since
            && time.GetElapsedTime(since) >= OverdueTime);

    public bool IsReading => _isReading;

    /// <summary>Whether the start has applied the file, or has only passwords left to compare.</summary>
    public bool IsReady => _isReady;

    private bool HasRecord => !cluster.Auth.Declarations.IsEmpty;

    // Until auth is enabled, clients wait and there is no access to revoke.
    private PasswordHashes Hashes
        => field ??= new(hasher, () => !cluster.Auth.IsEnabled || time.GetElapsedTime(_readAt) < HashingTime);

    /// <summary>Records and applies the files, unless this process has done so, and enables auth.</summary>
    /// <exception cref="ConfigException">Auth is disabled, and a file is unusable.</exception>
    public async Task StartAsync()
    {
        // This comes before bcrypt, during which a witness may stop.
        await LinearizeAsync();
        if (source.HasStarted)
        {
            return;
        }

        var read = BeginAttempt();
        (_read, _readAt) = (read.Declared, time.GetTimestamp());
        var auth = cluster.Auth;
        _isReady |= DeclarationPlanner.IsOrdinaryRestart(Resolved(read.Declared, auth), auth);
        var (declared, problems) = await CheckAsync(read);
        if (!cluster.Auth.IsEnabled && problems is [var problem, ..])
        {
            throw new ConfigException(problem);
        }

        Report(problems, isAuthDisabled: false);
        var applied = await SyncAsync(declared, applied: null);
        var usable = await WithPlaceholdersInUseAsync(declared, cluster.Auth);
        foreach (var (login, path) in declared.File.Placeholders.Where(one => usable.Passwords.Contains(one.Login)))
        {
            logger.LogWarning(
                "the password of the user {User} is a placeholder that anyone can guess; put a real one into {Path}",
                login.Key,
                path);
        }

        // This comes last, so that the first client finds its user complete. Every file asks for it, so one that does
        // not apply may do it too.
        if (!cluster.Auth.IsEnabled)
        {
            await cluster.SubmitAsync(new AuthRequest.Enable());
            Log("enabled auth");
        }

        (source.Applied, source.HasStarted) = (applied, true);
    }

    /// <summary>Records changed files, and applies what most members have by now.</summary>
    public async Task RefreshAsync()
    {
        _refreshes++;
        _recordsSince = cluster.Members.Where(member => HasRecord && cluster.IsConnected(member))
            .ToDictionary(static member => member, member => _recordsSince.GetValueOrDefault(member, _refreshes));
        var read = BeginAttempt();
        if (HasRecord && !read.Declared.IsSameAs(_read))
        {
            await LinearizeAsync();
        }

        (_read, _readAt) = (read.Declared, time.GetTimestamp());
        var (declared, problems) = await CheckAsync(read);
        Report(problems, isAuthDisabled: !cluster.Auth.IsEnabled);
        source.Applied = await SyncAsync(declared, source.Applied);
        var placeholders = declared.File.Placeholders.Select(static one => one.Login);
        Hashes.KeepOnly([.. declared.Passwords, .. placeholders, .. source.Applied?.Passwords ?? []]);
    }

    private (Declaration Declared, string[] Problems) BeginAttempt()
    {
        Volatile.Write(ref _unfinishedSince, Math.Min(_unfinishedSince, time.GetTimestamp()));
        _isReading = true;
        try
        {
            // Without a time limit: a plan that left a late password out would give the former one the new access.
            return source.ReadAgain();
        }
        finally
        {
            _isReading = false;
        }
    }

    // A frozen host stays connected for a while. In a pair, only its part in the log shows that it is alive.
    private async Task LinearizeAsync()
    {
        await cluster.LinearizeAsync();
        _witnesses.UnionWith(cluster.ContinuesAlone ? [] : cluster.Members.Where(cluster.IsConnected));
    }

    private async Task<(Declaration Declared, string[] Problems)> CheckAsync((Declaration, string[]) read)
    {
        var (declared, problems) = read;
        var usable = await WithPlaceholdersInUseAsync(declared, cluster.Auth);
        var failed = from one in declared.File.Placeholders
                     where !usable.Passwords.Contains(one.Login)
                     select $"{one.Path} holds a placeholder instead of a password; correct what writes that file";
        return (declared, [.. problems, .. failed.Distinct()]);
    }

    // A cluster that already has such a password must keep working.
    private async Task<Declaration> WithPlaceholdersInUseAsync(Declaration declared, AuthState auth)
    {
        foreach (var (login, _) in declared.File.Placeholders)
        {
            if (auth.FindUser(login.Key) is { } user && await Hashes.IsOfAsync(login, user.PasswordHash) == true)
            {
                declared = declared with { Passwords = declared.Passwords.SetItem(login.Key, login.Value) };
            }
        }

        return declared;
    }

    private Declaration Resolved(Declaration declared, AuthState auth)
        => declared with { File = PruneDefault.Resolve(declared.File, auth, cluster.Self) };

    /// <returns>What the member has applied afterwards.</returns>
    private async Task<Declaration?> SyncAsync(Declaration declared, Declaration? applied)
    {
        // Only a plan that changes something needs a quorum, and is made again from the latest state.
        for (var isLinearized = false; ; isLinearized = true)
        {
            var auth = cluster.Auth;
            var usable = await WithPlaceholdersInUseAsync(Resolved(declared, auth), auth);
            var planner = new DeclarationPlanner(usable, applied, cluster.Self, Hashes);
            var plan = await planner.PlanAsync(auth, Members());
            var request = DeclareUsersRequest.Between(auth, plan.Auth);
            var isDone = !request.ChangesAccess && plan.Auth.Declarations == auth.Declarations;
            if (!isDone && isLinearized)
            {
                try
                {
                    isDone = await TryChangeAsync(auth, request);
                }
                catch (EtcdException failure) when (IsLasting(failure.Error))
                {
                    // A change that the cluster refuses must not take every restarted member out of service.
                    _isReady = true;
                    throw;
                }
            }

            if (isDone)
            {
                plan.Warnings.AddRange(plan.Obstacles.Except(_obstacles));
                plan.Warnings.ForEach(warning => logger.LogWarning("{Warning}", warning));
                _obstacles = plan.Obstacles;
                _isReady |= plan.Deferred.Length == 0;
                var members = Members();
                _earlierWitnesses = plan.Deferred.ToImmutableDictionary(login => login, login => members.For(login).Up);
                _witnesses.Clear();
                Volatile.Write(ref _unfinishedSince, Never);
                return plan.Applied;
            }

            await LinearizeAsync();
        }
    }

    private static bool IsLasting(EtcdError error) => error != EtcdError.TooManyRequests
        && EtcdErrors.Of(error).Code is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded);

    private DeclaringMembers Members() => new(
        [cluster.Self, .. cluster.Members],
        [cluster.Self, .. _witnesses],
        [.. _recordsSince.Where(one => _refreshes - one.Value >= RefreshesToRecord).Select(static one => one.Key)])
    {
        UpEarlier = _earlierWitnesses,
    };

    /// <returns>False if another change came first.</returns>
    private async Task<bool> TryChangeAsync(AuthState auth, DeclareUsersRequest request)
    {
        try
        {
            await cluster.SubmitAsync(request);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.AuthOldRevision)
        {
            return false;
        }

        AuthChanges.Describe(auth, request).ForEach(Log);
        return true;
    }

    private void Report(string[] unusable, bool isAuthDisabled)
    {
        string[] problems =
        [
            .. unusable.Select(static reason => $"--auth-file ignores a file until that is usable: {reason}"),
            .. isAuthDisabled ? [AuthDisabled] : Array.Empty<string>(),
        ];
        foreach (var problem in problems.Except(_problems))
        {
            logger.LogWarning("{Problem}", problem);
        }

        _problems = problems;
    }

    private void Log(string change) => logger.LogInformation("--auth-file: {Change}", change);
}
