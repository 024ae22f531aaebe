using System.Globalization;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Format;

internal enum BackupProblemKind
{
    /// <summary>The cluster recorded that it could not archive some entries.</summary>
    Gap,

    /// <summary>A base is still being uploaded, or its upload was abandoned.</summary>
    Unfinished,

    Missing,
    Corrupt,

    /// <summary>The objects need another key or a newer release, or the target refuses to return them.</summary>
    Unreadable,

    /// <summary>The object must be restored from cold storage first.</summary>
    Cold,
}

/// <summary>Why a part of an archive cannot be restored.</summary>
/// <param name="Name">The object or directory.</param>
internal sealed record BackupProblem(BackupProblemKind Kind, string Name, string Message)
{
    /// <summary>The newest restorable point before the problem, if there is one.</summary>
    public BackupPoint? LastRestorable { get; init; }

    public static BackupProblem Missing(string name) => new(BackupProblemKind.Missing, name, $"{name} is missing");

    public static BackupProblem Corrupt(string name, string reason) => new(BackupProblemKind.Corrupt, name, $"{name} is corrupt: {reason}");

    public static BackupProblem Cold(string name) => new(BackupProblemKind.Cold, name, ColdObjectException.MessageFor(name));

    public override string ToString() => LastRestorable is { } last
        ? string.Create(CultureInfo.InvariantCulture, $"{Message}; the last restorable revision before it is {last.Revision}, of {last.Time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}")
        : Message;
}

/// <summary>An object that is needed is missing or corrupt, or the archive has a gap.</summary>
internal sealed class BackupBrokenException(BackupProblem problem) : BackupException(problem.ToString())
{
    public BackupProblem Problem => problem;
}

/// <summary>An intact object needs another key, no key, or a newer release.</summary>
internal class BackupUnreadableException(string message) : BackupException(message);

/// <summary>An intact object was written with another key than the given one, or only one of the two has a key.</summary>
internal sealed class BackupKeyException(string message) : BackupUnreadableException(message);
