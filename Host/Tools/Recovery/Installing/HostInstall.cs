using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Persistence;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Persistence.Salvage;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// Puts a bundle on its host. The new member is complete and verified before anything is replaced, and what it replaces
/// is only renamed. The settings go first, because they keep a host without data from founding an empty cluster.
/// </summary>
internal sealed class HostInstall(
    MemberBundle bundle, string settingsDirectory, ServiceAccount account, RestoreProgress progress)
{
    /// <summary>That of the systemd unit.</summary>
    private const string WorkingDirectory = "/var/lib/etcd";

    /// <summary>For a member's small files, its first writes and the smallest disk reserve.</summary>
    private const long SpareBytes = 8 << 20;

    /// <summary>For the new and the previous settings, whose small files take a block each.</summary>
    private const int SettingsBytes = 256 << 10;

    private readonly SettingsText _settings = SettingsText.Decode(bundle.Settings[SettingsText.FileName]);
    private readonly SettingsText _former = SettingsText.Read(Path.Combine(settingsDirectory, SettingsText.FileName));

    /// <summary>Overrides the settings.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Whether the host may have writes that no source of the recovery had.</summary>
    public bool ReplacesUnseen { get; init; }

    /// <summary>Whether to stop after the checks, so that no host is replaced while another would refuse.</summary>
    public bool OnlyChecks { get; init; }

    /// <summary>Called before each change that replaces something; specs inject failures here.</summary>
    public Action? BeforeStep { get; init; }

    /// <summary>What an unprivileged account can allocate in a directory; null if its volume does not say.</summary>
    public Func<string, long?> FreeBytes { get; init; }
        = static path => new DriveInfo(path) is { TotalSize: > 0 } volume ? volume.AvailableFreeSpace : null;

    /// <returns>What was done.</returns>
    public string Run(CancellationToken cancellation)
    {
        var paths = PathsOf(_settings);
        CheckSameDirectories(paths);
        TakeNewVolumes(paths);
        using var asMember = account.Impersonate();
        DanglingLinkException.ThrowIfAny(paths.Snap, paths.Segments, paths.Wal);

        // Even if it runs, so that repeated commands go on to the other hosts.
        var old = new SalvageSource(paths.Member, paths.Wal);
        if (old.ReadMetadata() is { } metadata && metadata.ClusterId == bundle.Cluster.ClusterId)
        {
            return metadata.MemberId == bundle.Self.Value
                ? $"{bundle.Name} is already installed; nothing was changed"
                : throw new EtcdDataException($"this host has {metadata.Name} of this recovery, not {bundle.Name}");
        }

        DurableFiles.CreateDirectory(paths.Member);
        using var stopped = Lock(paths);
        using var stoppedEtcd = EtcdMemberDirectory.LockDatabase(paths.Data);
        account.AsCaller(() => new ReplacedRevocations(bundle, settingsDirectory).Check(_former, _settings));
        var swap = new MemberSwap(paths, BeforeStep);

        // An interrupted install has checked the member before it moved it, and may have left its separate WAL.
        var staged = new SalvageSource(swap.Staged.Member, swap.Staged.Wal).ReadMetadata();
        if (paths.IsCommitted || staged?.ClusterId != bundle.Cluster.ClusterId)
        {
            CheckWasSeen(old);
        }

        if (MemberSwap.TargetOf(paths.Member) is { } target)
        {
            progress.Warn($"the link {paths.Member} becomes a directory, and the previous data stays in {target}");
        }

        if (OnlyChecks)
        {
            CheckSpace(swap);
            Array.ForEach(swap.Volumes, static volume => CheckWritable(volume));
            account.AsCaller(() => CheckWritable(settingsDirectory, SettingsBytes));
            return $"{bundle.Name} can be installed";
        }

        swap.Prepare();
        bundle.Cluster.CreateMember(swap.Staged, bundle.Self, bundle.Name, progress, cancellation);
        var kept = Enumerable.Range(1, int.MaxValue)
            .Select(static number => ImportPaths.Numbered("before-recovery", number))
            .First(name => !swap.Volumes.Append(settingsDirectory).Any(at => Path.Exists(Path.Combine(at, name))));
        account.AsCaller(() => WriteSettings(kept));
        swap.Run(kept);
        return $"{bundle.Name} is installed at revision {bundle.Cluster.Revision}; "
            + $"any previous data is in {Path.Combine(paths.Data, kept)}";
    }

    // Only a write shows all of a wrong owner, a read-only mount and a full disk.
    private static void CheckWritable(string directory, int bytes = 0)
    {
        var existing = Path.GetFullPath(directory);
        while (!Path.Exists(existing) && Path.GetDirectoryName(existing) is { } parent)
        {
            existing = parent;
        }

        var path = Path.Combine(existing, $"check-{Guid.NewGuid():N}{DurableFiles.TemporaryExtension}");
        try
        {
            using var probe = OwnerOnly.Open(path, new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                Options = FileOptions.DeleteOnClose,
                BufferSize = 0,
            });
            probe.Write(new byte[bytes]);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new EtcdDataException(
                $"cannot write to {directory}: {FileFailure.ReasonOf(failure, path)}; nothing was replaced. Create it "
                    + "if it is missing, and check its volume. The member's account must own the data and the WAL",
                failure);
        }
    }

    private DirectoryLock Lock(ImportPaths paths)
    {
        try
        {
            return DirectoryLock.Acquire(paths.Member);
        }
        catch (DirectoryLockedException running)
        {
            // A read-only volume refuses the lock too.
            CheckWritable(paths.Data);
            var advice = bundle.Cluster.IsCopy
                ? "This file is that of a copy. If that member belongs to the original, leave it running, "
                    + "and recover again with a --member for each of the copy's own hosts"
                : "If it belongs to the old cluster, "
                    + "run 'systemctl stop actor-etcd' on every old member, and repeat this command";
            throw new EtcdDataException($"a member is running on {paths.Data}; nothing was changed. {advice}", running);
        }
    }

    // On a new host root owns them, because systemd hands over the state directory only at the first start.
    private void TakeNewVolumes(ImportPaths paths)
    {
        if (IsWithin(paths.Data, WorkingDirectory))
        {
            DurableFiles.CreateDirectory(WorkingDirectory);
            account.TakeIfEmpty(WorkingDirectory);
        }

        account.TakeIfEmpty(paths.Data);

        // The account could make "member" a link, and so be given a directory elsewhere.
        if (!IsWithin(paths.Wal, paths.Member))
        {
            account.TakeIfEmpty(paths.Wal);
        }

        static bool IsWithin(string path, string root) => $"{path}/".StartsWith($"{root}/", StringComparison.Ordinal);
    }

    private ImportPaths PathsOf(SettingsText settings)
    {
        var data = settings["ETCD_DATA_DIR"] ?? $"{settings["ETCD_NAME"] ?? "default"}.etcd";
        var wal = settings["ETCD_WAL_DIR"] is { } given ? Path.Combine(WorkingDirectory, given) : null;
        return new ImportPaths(DataDirectory ?? Path.Combine(WorkingDirectory, data), wal);
    }

    private void CheckSameDirectories(ImportPaths paths)
    {
        var former = PathsOf(_former);
        var hasMoved = (former.Data, former.Wal) != (paths.Data, paths.Wal);
        if (_former.Names.Any() && hasMoved && ImportPaths.HoldsFiles(former.Member))
        {
            throw new EtcdDataException(
                $"this host has its data in {former.Data} and its WAL in {former.Wal}, but the new settings name other "
                + $"directories; copy the host's settings to the folder of {bundle.Name}, and recover again");
        }
    }

    // The previous data is kept. An install that finds its disk full replaces nothing, but other hosts' may have.
    private void CheckSpace(MemberSwap swap)
    {
        var checkpoint = bundle.Cluster.Checkpoint;
        var data = checkpoint.Store.TotalBytes + checkpoint.State.Length - swap.StagedSegmentBytes;
        foreach (var volume in swap.Volumes.Where(Directory.Exists))
        {
            var needed = SpareBytes + (volume == swap.SegmentVolume ? data : 0);
            if (FreeBytes(volume) is { } free && free < needed)
            {
                throw new EtcdDataException($"{volume} has {UtlOutput.Bytes(free)} free, but the install needs "
                    + $"{UtlOutput.Bytes(needed)}; nothing was replaced. Free some space or enlarge the volume");
            }
        }
    }

    private void CheckWasSeen(SalvageSource old)
    {
        progress.Say($"checking {old.Member}");
        var host = new DirectorySource(old.Member, old, RestoreTarget.Latest, static _ => { });

        // No flag lets revisions repeat.
        var isBelow = host.Facts.Revision < bundle.Cluster.Revision;
        var isGivenUp = ReplacesUnseen || bundle.Cluster.Seen.GivesUp(host);
        if ((isGivenUp && isBelow) || bundle.Cluster.Seen.Includes(host))
        {
            return;
        }

        if (bundle.Cluster.IsCopy && isBelow)
        {
            throw new EtcdDataException($"{old.Member} has data, and this file is that of a copy; nothing was changed. "
                + "If this is no host of the original, add --replace-unseen to give up its data");
        }

        var alternative = isBelow
            ? "Or, to give up whatever only it has, add --replace-unseen to this command or to 'actor-etcd recover'"
            : $"It may have reached revision {host.Facts.Revision}: if you have recovered again, paste those commands";
        throw new EtcdDataException(
            $"{old.Member} has data that this recovery has not seen; nothing was changed. Stop all members, "
            + $"fetch that directory, and recover again with one more --from. {alternative}");
    }

    private void WriteSettings(string kept)
    {
        List<string> replaced = [];
        foreach (var (name, content) in bundle.Settings)
        {
            var path = Path.Combine(settingsDirectory, name);
            BeforeStep?.Invoke();
            if (File.Exists(path) && File.ReadAllBytes(path) is var former && !former.SequenceEqual(content))
            {
                Write(Path.Combine(settingsDirectory, kept, name), former);
                replaced.Add(name);
            }

            Write(path, content);
        }

        if (_former.Names.Where(IsOverridden).ToArray() is [_, ..] gone)
        {
            progress.Warn($"the new settings lack or change this host's {string.Join(", ", gone)}; "
                + $"the previous ones are in {Path.Combine(settingsDirectory, kept)}");
        }

        replaced.RemoveAll(static name => Path.GetExtension(name) is ".conf" or ".pem");
        if (replaced.Count > 0 && _settings["ETCD_AUTH_FILE"] is not null)
        {
            progress.Warn($"replaced this host's {string.Join(", ", replaced)}, which differed; if it had newer users "
                + $"or passwords, copy them back from {Path.Combine(settingsDirectory, kept)}");
        }

        void Write(string path, byte[] content)
        {
            CreateReadable(Path.GetDirectoryName(Path.GetFullPath(path))!);
            DurableFiles.Replace(path, content);
            account.LetRead(path);
        }
    }

    private bool IsOverridden(string name) => _former[name] is { } value
        && value != _settings[name]
        && !name.StartsWith("ETCD_INITIAL_CLUSTER", StringComparison.Ordinal);

    private void CreateReadable(string directory)
    {
        if (!Directory.Exists(directory))
        {
            CreateReadable(Path.GetDirectoryName(directory)!);
            DurableFiles.CreateDirectory(directory);
            account.LetRead(directory);
        }
    }
}
