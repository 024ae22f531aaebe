using System.Globalization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Logging;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Import;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Import;

namespace ActorEtcd.Host.Tools.Utl;

/// <summary>The implementations of the <c>actor-etcd utl</c> commands.</summary>
internal static class UtlCommands
{
    private static readonly Version BoxesSince = new(3, 7);
    private static readonly Version StorageVersionMin = new(3, 5);

    public static Task<int> StatusAsync(UtlArguments arguments) => PrintAsync(
        arguments, "snapshot status", CtlExit.BadArguments, database => SnapshotStatus.Of(database, VersionOf(arguments)).Fields());

    public static Task<int> HashKvAsync(UtlArguments arguments) => PrintAsync(
        arguments, "hashkv", CtlExit.Error, database => KvHashOfFile.Fields(KvHashOfFile.Of(database, arguments.Flags.Number("rev"))));

    public static Task<int> RestoreAsync(UtlArguments arguments)
    {
        var options = RestoreOptionsOf(arguments, FileOf(arguments, "snapshot restore", CtlExit.BadArguments));
        using var log = OpenLog();
        SnapshotRestore.Run(options, log);
        return Task.FromResult(CtlExit.Success);
    }

    /// <summary>Reads <see cref="UtlFlags.Restore"/>.</summary>
    public static RestoreOptions RestoreOptionsOf(UtlArguments arguments, string source)
    {
        // The new cluster's ids are hashes.
        OpenSslLibrary.Require();
        var flags = arguments.Flags;

        // Either flag is enough to turn both off.
        var marks = flags.Switch("mark-compacted");
        var amount = flags.Number("bump-revision", max: BumpRequest.AmountMax);
        var bump = marks || flags.IsGiven("bump-revision") ? amount : 0;
        if (bump > 0 != marks && flags.IsGiven("mark-compacted"))
        {
            throw new CtlException(CtlExit.BadArguments, "--mark-compacted required if --revision-bump > 0");
        }

        if (flags.IsGiven("initial-memory-map-size"))
        {
            flags.Number("initial-memory-map-size");
            Tell("--initial-memory-map-size has no effect: files are mapped on demand");
        }

        var name = flags.Text("name");
        return new RestoreOptions
        {
            SnapshotPath = source,
            SourceWalDirectory = arguments.Given("source-wal-dir"),
            Name = name,
            DataDirectory = arguments.Given("data-dir") ?? $"{name}.etcd",
            WalDirectory = arguments.Given("wal-dir"),
            InitialCluster = InitialMember.ParseCluster(flags.Text("initial-cluster")),
            InitialClusterToken = flags.Text("initial-cluster-token"),
            AdvertisePeerUrls = flags.Urls("initial-advertise-peer-urls"),
            SkipHashCheck = flags.IsGiven("skip-hash-check") && flags.Switch("skip-hash-check"),
            RevisionBump = bump,
        };
    }

    /// <summary>The etcd version to imitate: that of <c>--compat-version</c>, or a server's default.</summary>
    public static Version CompatVersionOf(UtlArguments arguments)
        => VersionOf(arguments) ?? Version.Parse(ServerFlags.All.Single(static flag => flag.Name == "compat-version").Default);

    public static Task<int> MigrateAsync(UtlArguments arguments)
    {
        CheckNoPositional(arguments, "migrate");
        if (arguments.Given("target-version") is { } version && arguments.Given("from") is null)
        {
            return Task.FromResult(KeepVersion(arguments, version));
        }

        var from = arguments.Given("from") ?? throw new CtlException(CtlExit.Error, "required flag \"from\" not set");
        using var state = EtcdMemberDirectory.Read(from, arguments.Given("from-wal-dir"));
        var name = EtcdMigration.NameOf(state, arguments.Given("name"));
        var target = arguments.Given("data-dir") ?? $"{name}.etcd";
        var (source, paths) = (new ImportPaths(from, arguments.Given("from-wal-dir")), new ImportPaths(target, arguments.Given("wal-dir")));
        MemberImport.CheckIsNotSource(paths, source.Member, source.Wal, "--from-wal-dir");
        Tell($"migrating {from} to {target}: database at entry {state.BaseIndex}, {state.Committed.Length} committed and {state.Uncommitted.Length} uncommitted entries after it");
        using var log = OpenLog();
        var migrated = EtcdMigration.Run(state, paths, name, Tell);
        log.Write(LogSeverity.Info, "migrate", "migrated data directory", [("from", from), ("data-dir", target), .. migrated.Fields()]);
        return Task.FromResult(CtlExit.Success);
    }

    // etcdutl migrate --data-dir --target-version: the schema of etcd's files differs from version to version.
    private static int KeepVersion(UtlArguments arguments, string target)
    {
        var directory = arguments.Given("data-dir") ?? throw new CtlException(CtlExit.Error, "required flag \"data-dir\" not set");
        if (target.Count(static sign => sign == '.') != 1 || !Version.TryParse(target, out var version))
        {
            throw new CtlException(CtlExit.BadArguments, $"wrong target version format, expected \"X.Y\", got \"{target}\"");
        }

        if (version < StorageVersionMin)
        {
            throw new CtlException(CtlExit.BadArguments, $"target version \"{target}\" not supported. Minimal \"{StorageVersionMin}\"");
        }

        if (!Directory.Exists(directory))
        {
            throw new CtlException(CtlExit.Error, $"{directory} does not exist");
        }

        Console.Out.WriteLine($"Nothing to do: ActorEtcd's files do not depend on the etcd version that it reports; start it with --compat-version {target}.0.");
        return CtlExit.Success;
    }

    public static Task<int> DefragAsync(UtlArguments arguments)
    {
        CheckNoPositional(arguments, "defrag");
        var directory = arguments.Given("data-dir") ?? throw new CtlException(CtlExit.Error, "required flag \"data-dir\" not set");
        if (!Directory.Exists(directory))
        {
            throw new CtlException(CtlExit.Error, $"{directory} does not exist");
        }

        using var log = OpenLog();
        if (EtcdMemberDirectory.IsEtcd(directory))
        {
            throw new CtlException(CtlExit.Error, $"{directory} holds etcd data: start actor-etcd on it or migrate it, which also drops its free pages");
        }

        log.Write(LogSeverity.Info, "backend", "defragmenting", ("path", directory));
        log.Write(
            LogSeverity.Info,
            "backend",
            "finished defragmenting directory",
            ("path", directory),
            ("current-db-size-bytes-diff", 0),
            ("reason", "nothing to do: a running member reclaims the space of compacted revisions automatically"));
        return Task.FromResult(CtlExit.Success);
    }

    public static Task<int> VersionAsync(UtlArguments arguments)
    {
        CheckNoPositional(arguments, "version");
        var version = CompatVersionOf(arguments);
        Console.Out.WriteLine($"etcdutl version: {version}");
        Console.Out.WriteLine($"API version: {version.ToString(2)}");
        Console.Out.WriteLine($"ActorEtcd version: {typeof(UtlCommands).Assembly.GetName().Version?.ToString(3)}");
        return Task.FromResult(CtlExit.Success);
    }

    /// <summary>Opens a member's database, or a snapshot that is intact.</summary>
    public static EtcdDatabase OpenVerified(string file)
    {
        var database = EtcdDatabase.Open(file);
        try
        {
            if (SnapshotHash.IsPresent(file))
            {
                OpenSslLibrary.Require();
                SnapshotHash.Verify(file);
            }
            else if (!SnapshotHash.IsAbsent(file))
            {
                throw new EtcdDataException($"{file} is corrupt: it is cut off or has extra bytes; save it again");
            }

            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    private static Task<int> PrintAsync(
        UtlArguments arguments, string command, int wrongCount, Func<EtcdDatabase, IReadOnlyList<UtlField>> compute)
    {
        var file = FileOf(arguments, command, wrongCount);
        var format = arguments.Flags.Text("write-out");

        // An unknown output format is rejected before any work is done.
        var drawsBoxes = VersionOf(arguments) is not { } version || version >= BoxesSince;
        UtlOutput.Check(format);
        using var database = OpenVerified(file);
        Console.Out.Write(UtlOutput.Format(format, compute(database), drawsBoxes));
        return Task.FromResult(CtlExit.Success);
    }

    private static string FileOf(UtlArguments arguments, string command, int wrongCount) => arguments.Positional is [var file]
        ? file
        : throw new CtlException(wrongCount, $"{command} requires exactly one argument");

    private static void CheckNoPositional(UtlArguments arguments, string command)
    {
        if (arguments.Positional.Count > 0)
        {
            throw new CtlException(CtlExit.BadArguments, $"{command} takes no arguments, only flags: {arguments.Positional[0]}");
        }
    }

    private static Version? VersionOf(UtlArguments arguments)
        => arguments.Given("compat-version") is not { } text ? null
            : Version.TryParse(text, out var version) ? version
            : throw new ConfigException($"invalid value \"{text}\" for flag --compat-version: expected a version such as 3.5.13");

    // Scripts wait for lines of this log, which etcdutl writes for people.
    private static LogWriter OpenLog() => new(Console.OpenStandardError(), LogSeverity.Info, json: false, TimeProvider.System);

    private static void Tell(string text) => Console.Error.WriteLine(text);
}
