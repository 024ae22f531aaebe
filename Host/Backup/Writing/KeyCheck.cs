using System.Runtime.CompilerServices;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>Finds a key file that was forgotten or changed, before anything is uploaded with it.</summary>
internal static class KeyCheck
{
    /// <summary>One object decides, but the newest of each kind may be unreadable.</summary>
    private const int NewestObjects = 4;

    /// <exception cref="BackupKeyException">
    /// The cluster's archive has another encryption, or the cluster would begin a plain one beside an encrypted one.
    /// </exception>
    /// <exception cref="BackupException">The cluster has no key, and the target withholds the objects that would show whether it needs one.</exception>
    public static async Task RunAsync(BackupArchive archive, ulong clusterId, CancellationToken cancellation)
    {
        var directories = await archive.ListDirectoriesAsync(cancellation).ConfigureAwait(false);
        var own = Array.FindAll(directories, directory => directory.StartsWith(ObjectNames.DirectoryPrefix(clusterId), StringComparison.Ordinal));
        var ownProbes = await ProbeAllAsync(own).ConfigureAwait(false);
        if (archive.IsEncrypted || ownProbes.Any(static probe => probe.Fits))
        {
            return;
        }

        // A restored cluster has a new id, and the data of another directory.
        var others = await ProbeAllAsync(directories.Except(own)).ConfigureAwait(false);
        if (ownProbes.Concat(others).FirstOrDefault(static probe => probe.Withheld is not null).Withheld is { } problem)
        {
            throw new BackupException($"this member has no key, and cannot tell whether the archive is encrypted: {problem.Message}. Make it readable, or use a new backup URL");
        }

        ValueTask<Probe[]> ProbeAllAsync(IEnumerable<string> names) => ReadAhead.AllAsync(names, (directory, token) => ProbeAsync(archive, directory, token), cancellation);
    }

    private static async Task<Probe> ProbeAsync(BackupArchive archive, string directory, CancellationToken cancellation)
    {
        BackupProblem? withheld = null;
        await foreach (var name in SampleAsync(archive, directory, cancellation).ConfigureAwait(false))
        {
            try
            {
                await ReadBack.ObjectAsync(archive, name, cancellation).ConfigureAwait(false);
                return new Probe(Fits: true, Withheld: null);
            }
            catch (BackupBrokenException broken)
            {
                withheld ??= broken.Problem.Kind is BackupProblemKind.Cold or BackupProblemKind.Unreadable ? broken.Problem : null;
            }
            catch (BackupUnreadableException newer) when (newer is not BackupKeyException)
            {
                // The uploader reports a newer format where it matters.
            }
        }

        return new Probe(Fits: false, withheld);
    }

    private static async IAsyncEnumerable<string> SampleAsync(BackupArchive archive, string directory, [EnumeratorCancellation] CancellationToken cancellation)
    {
        Queue<string> parents = new([ObjectNames.Runs(directory), ObjectNames.Logs(directory), ObjectNames.Pieces(directory)]);
        while (parents.TryDequeue(out var parent))
        {
            var listed = await archive.ListAsync(parent, cancellation).ConfigureAwait(false);
            foreach (var name in listed.Keys.OrderDescending(StringComparer.Ordinal).Take(NewestObjects))
            {
                if (name.EndsWith('/'))
                {
                    parents.Enqueue(parent + name);
                }
                else
                {
                    yield return parent + name;
                }
            }
        }
    }

    /// <param name="Fits">Whether an object of the directory has this member's encryption.</param>
    /// <param name="Withheld">If none could be read, one that may still be intact.</param>
    private readonly record struct Probe(bool Fits, BackupProblem? Withheld);
}
