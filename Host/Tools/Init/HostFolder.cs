using System.Text;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.Platform;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using static ActorEtcd.Host.Tools.Init.HostUpdate;

namespace ActorEtcd.Host.Tools.Init;

/// <summary><c>/etc/etcd</c> of a member that may be running. Repeating an interrupted update completes it.</summary>
internal sealed class HostFolder(string directory, ServiceAccount account)
{
    /// <exception cref="ConfigException">The update is refused, or its revocation lists are not in use.</exception>
    public void Install(HostUpdate update, DateTimeOffset now)
    {
        if (!Directory.Exists(directory))
        {
            throw new ConfigException($"NOT COPIED: this host has no {directory}. Check that it is a member's");
        }

        CheckName(update);
        CheckDates(update, now);
        CheckLedger(update);
        Replace(update.Files);
        foreach (var (setting, file) in update.Lists)
        {
            UseList(setting, At(file));
        }
    }

    // With a wrong clock at the workstation, every host would get certificates that nobody accepts.
    private static void CheckDates(HostUpdate update, DateTimeOffset now)
    {
        if (update.Validity() is var (start, end) && (now < start || now >= end))
        {
            throw new ConfigException($"NOT COPIED: the certificates are not valid at {now:u}, the time of this host. "
                + "Stop here, and give them to nobody. Correct the wrong clock, and run init renew");
        }
    }

    // With another member's certificates, clients and peers could no longer verify this host.
    private void CheckName(HostUpdate update)
    {
        var own = MemberFolder.At(directory).NameInSettings;
        if (own.Length > 0 && update.Member.Length > 0 && own != update.Member)
        {
            throw new ConfigException($"NOT COPIED: this host is {own}, but the files are for {update.Member}. "
                + "Check the host's address, and ETCD_NAME there and in the folder");
        }
    }

    // An outdated copy of the folder, or another cluster's, would install keys and CAs that the other members refuse.
    private void CheckLedger(HostUpdate update)
    {
        var installed = File.Exists(At(Ledger)) ? File.ReadAllText(At(Ledger)) : "";
        var offered = Encoding.UTF8.GetString(update.Files[Ledger]);
        var isOffered = installed.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ToLookup(offered.Split('\n').ToHashSet().Contains);
        if (isOffered[false].Any() && !isOffered[true].Any())
        {
            throw new ConfigException("NOT COPIED: this host and your folder have no certificate in common, "
                + "so it may belong to another cluster. Check --out and the host's address");
        }

        if (isOffered[false].Any())
        {
            throw new ConfigException(
                "NOT COPIED: your folder is outdated. Stop here, and give its files to no client or proxy. "
                + $"Use its current copy. If that is lost, append {At(Ledger)} of each host to ca/{Ledger}, "
                + "run init again, and then rotate the CAs");
        }
    }

    // All files are complete and readable before the first is renamed. Otherwise the member could take half of a list
    // for all of it, and a full disk could leave it a certificate without the key.
    private void Replace(Dictionary<string, byte[]> files)
    {
        var staged = At($".new.{FolderFiles.RandomName()}");
        OwnerOnly.CreateDirectory(staged);
        try
        {
            foreach (var (name, content) in files)
            {
                using var file = OwnerOnly.CreateFile(Path.Combine(staged, name));
                file.Write(content);
                account.LetRead(file.Name);
                DurableFiles.Fsync(file);
            }

            // The ledger goes first, or an outdated folder could undo the part that an interrupted update has done.
            foreach (var name in files.Keys.OrderBy(static name => name != Ledger))
            {
                SystemCalls.Rename(Path.Combine(staged, name), At(name));
            }

            DurableFiles.FlushDirectory(directory);
        }
        finally
        {
            Directory.Delete(staged, recursive: true);
        }
    }

    private void UseList(string setting, string path)
    {
        var present = MemberFolder.At(directory).Find(setting);
        if (present is null)
        {
            // Appending keeps the file's owner and mode, and a link in its place.
            var append = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write };
            using var settings = OwnerOnly.Open(At(MemberFolder.SettingsFile), append);
            settings.Write(Encoding.UTF8.GetBytes($"\nETCD_{setting}={path}\n"));
            DurableFiles.Fsync(settings);
        }
        else if (present != path)
        {
            // Replacing a list that only the host knows of would let its certificates in again.
            throw new ConfigException(
                $"NOT REVOKED here. Copy ETCD_{setting} and its file to the folder of this member, and run init again");
        }
    }

    private string At(string name) => Path.Combine(directory, name);
}
