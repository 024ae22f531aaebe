using System.Formats.Tar;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Files of a member's folder on their way to its running host. They travel as a tar archive.</summary>
/// <param name="Lists">The file that each setting of a revocation list must name.</param>
/// <param name="Member">The name in the folder's settings; empty if they have none.</param>
internal sealed record HostUpdate(Dictionary<string, byte[]> Files, Dictionary<string, string> Lists, string Member)
{
    public const string Ledger = CertificateLedger.SerialsFile;

    private const string ListsEntry = ".lists";
    private const string MemberEntry = ".member";
    private const string ValidityEntry = ".validity";
    private const string ServerCertificate = "server.pem";

    private static readonly string[][] KeyPairs =
        [[ServerCertificate, "server-key.pem"], ["peer.pem", "peer-key.pem"], ["standby.pem", "standby-key.pem"]];

    /// <summary>The ledger is part of every update. Nothing else that was not asked for leaves the folder.</summary>
    public static HostUpdate Of(MemberFolder member, string[] parts)
    {
        var lists = parts.Contains("lists")
            ? TrustKind.Both.ToDictionary(static kind => kind.ListSetting, member.ListOf)
            : [];
        var names = parts.SelectMany(FilesOf).Append(Ledger).Distinct();
        var files = names.ToDictionary(name => name, name => File.ReadAllBytes(Path.Combine(member.Location, name)));
        var update = new HostUpdate(files, lists, member.NameInSettings);
        update.CheckLoadable(member.Location);
        return update;

        // A missing file must fail the command. Otherwise the host could get a certificate without its key, or keep
        // trusting a CA that the operator takes for retired.
        IEnumerable<string> FilesOf(string part) => part switch
        {
            "cas" => TrustKind.Both.Select(static kind => kind.Bundle),
            "keys" => KeyPairs.Where(pair => pair[0] == ServerCertificate || pair.Any(member.Has))
                .SelectMany(static pair => pair),
            "lists" => lists.Values,
            "revocations" => member.Has(KnownRevocations.FileName) ? [KnownRevocations.FileName] : [],
            "ledger" => [],
            _ => throw new ConfigException(
                $"invalid part \"{part}\": use cas, keys, lists, revocations or ledger, or else only all"),
        };
    }

    /// <exception cref="ConfigException">The input is something else, or truncated.</exception>
    public static HostUpdate Read(Stream input)
    {
        var files = ReadEntries(input);
        files.Remove(ValidityEntry);
        files.Remove(MemberEntry, out var member);
        files.Remove(ListsEntry, out var listed);
        Dictionary<string, string> lists = [];
        foreach (var line in Encoding.UTF8.GetString(listed ?? []).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(' ') is not [var setting, var file] || !files.ContainsKey(file))
            {
                throw Invalid();
            }

            lists[setting] = file;
        }

        return files.ContainsKey(Ledger) ? new(files, lists, Encoding.UTF8.GetString(member ?? [])) : throw Invalid();
    }

    /// <summary>Null without certificates. Those of a member are issued together, so one stands for all.</summary>
    public (DateTimeOffset Start, DateTimeOffset End)? Validity()
    {
        if (!Files.TryGetValue(ServerCertificate, out var pem))
        {
            return null;
        }

        using var certificate = X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(pem));
        return (new DateTimeOffset(certificate.NotBefore), new DateTimeOffset(certificate.NotAfter));
    }

    public void Write(Stream output)
    {
        using var archive = new TarWriter(output, leaveOpen: true);
        Add(MemberEntry, Encoding.UTF8.GetBytes(Member));
        Add(ListsEntry, Encoding.UTF8.GetBytes(string.Concat(Lists.Select(static one => $"{one.Key} {one.Value}\n"))));
        if (Validity() is var (start, end))
        {
            Add(ValidityEntry, Encoding.UTF8.GetBytes($"{start.ToUnixTimeSeconds()} {end.ToUnixTimeSeconds()}\n"));
        }

        // The ledger is last, so an archive that has it is complete. Otherwise a broken connection could install a
        // certificate without its key.
        foreach (var (name, content) in Files.OrderBy(static file => file.Key == Ledger))
        {
            Add(name, content);
        }

        void Add(string name, byte[] content)
        {
            using var data = new MemoryStream(content);
            archive.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, name)
            {
                DataStream = data,
                UserName = "root",
                GroupName = "etcd",
            });
        }
    }

    // A running member keeps what it has if it cannot load a new file, so the fault would show only at its next start.
    private void CheckLoadable(string folder)
    {
        foreach (var pair in KeyPairs.Where(pair => Files.ContainsKey(pair[0])))
        {
            CertificateFiles.ReadCertificate(Path.Combine(folder, pair[0]), Path.Combine(folder, pair[1]));
        }

        foreach (var kind in TrustKind.Both.Where(kind => Files.ContainsKey(kind.Bundle)))
        {
            CertificateFiles.ReadAuthorities(Path.Combine(folder, kind.Bundle));
        }

        foreach (var list in Lists.Values)
        {
            CertificateFiles.ReadRevoked(Path.Combine(folder, list));
        }
    }

    private static Dictionary<string, byte[]> ReadEntries(Stream input)
    {
        Dictionary<string, byte[]> files = [];
        try
        {
            using var archive = new TarReader(input, leaveOpen: true);
            while (archive.GetNextEntry() is { } entry)
            {
                using var content = new MemoryStream();
                entry.DataStream?.CopyTo(content);
                var isPlainFile = entry.EntryType == TarEntryType.RegularFile && MemberFolder.IsPlainName(entry.Name);
                files[entry.Name] = isPlainFile && content.Length == entry.Length ? content.ToArray() : throw Invalid();
            }
        }
        catch (Exception defect) when (defect is InvalidDataException or EndOfStreamException or NotSupportedException
            or OverflowException or FormatException or InvalidOperationException)
        {
            throw Invalid();
        }

        return files;
    }

    private static ConfigException Invalid()
        => new("NOT COPIED: the input is incomplete, or not from 'actor-etcd init pack'. "
            + "Correct any error above, and repeat the command");
}
