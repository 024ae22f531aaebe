using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Text;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Config;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Tools.Init;

/// <summary>Revokes a holder by a statement, and puts its known certificates on the standard lists too.</summary>
internal sealed class Revocation(TrustDomain domain)
{
    private const byte SequenceTag = 0x30;

    /// <summary>Root and members get new keys, because the cluster needs them. A client's folder is retired.</summary>
    /// <returns>The number of listed certificates.</returns>
    public int Revoke(Holder holder)
    {
        if (holder.IsMember)
        {
            domain.RefuseIfRenamed(holder.Name);
        }

        CertificateFile[] held = [.. domain.Certificates().Where(one => one.Holder == holder)];
        if (held.Length == 0 && domain.Ledger.All.All(one => one.Holder != holder))
        {
            var add = holder.IsMember ? "init member" : "init client";
            var tidy = holder.IsMember ? ", delete the folder that it writes" : "";
            throw new ConfigException($"{domain.Home} records no certificate of that name; check the name. If 0.4.0 or "
                + $"another copy of the folder issued it, run '{add}' for it without the printed steps{tidy}, "
                + "and try again");
        }

        var getsNewKeys = holder.IsMember || holder == Holder.Root;
        if (getsNewKeys)
        {
            domain.Authority(TrustKind.Client).CheckLifetime();
        }

        var count = List(holder);
        foreach (var folder in held.GroupBy(static one => one.Folder))
        {
            if (getsNewKeys)
            {
                folder.ToList().ForEach(one => domain.Authority(TrustKind.Of(one)).ReplaceKey(one));
            }
            else
            {
                domain.Retire(folder.Key);
            }
        }

        return count;
    }

    /// <summary>Changes only the ledger, the lists and the settings that name them.</summary>
    /// <param name="holder">Null to list only what is revoked already.</param>
    public int List(Holder? holder)
    {
        var files = domain.Members
            .SelectMany(static one => TrustKind.Both.Select(kind => (Member: one, Kind: kind, Name: one.ListOf(kind))))
            .ToArray();
        domain.Ledger.RecordIfUnknown(domain.Certificates());
        if (holder is not null)
        {
            domain.EndGeneration(holder);
        }

        CertificateFile[] revoked = [.. domain.Ledger.All.Where(one => one.Holder == holder)];
        Array.ForEach(revoked, domain.Ledger.Revoke);

        var lists = TrustKind.Both.ToDictionary(static kind => kind, domain.RevocationLists);
        foreach (var (member, kind, name) in files)
        {
            var path = Path.Combine(member.Location, name);
            DurableFiles.Replace(path, WithEarlier(path, lists[kind]));
            member.Set(kind.ListSetting, MemberFolder.OnHost + name);
        }

        foreach (var path in domain.Proxies.Select(static proxy => Path.Combine(proxy, TrustKind.Client.ListFile)))
        {
            DurableFiles.Replace(path, WithEarlier(path, lists[TrustKind.Client]));
        }

        return revoked.Length;
    }

    // A list of the operator's stays in force, and stays first, because the first one also covers other issuers.
    private static byte[] WithEarlier(string path, byte[] lists)
    {
        var earlier = File.Exists(path) ? File.ReadAllBytes(path) : [];
        if (earlier.AsSpan().IndexOf("-----BEGIN X509 CRL-----"u8) >= 0)
        {
            return [.. earlier, .. Encoding.ASCII.GetBytes($"\n{PemEncoding.WriteString("X509 CRL", lists)}\n")];
        }

        List<byte> kept = [];
        for (var rest = earlier.AsSpan(); rest is [SequenceTag, ..];)
        {
            if (!AsnDecoder.TryReadEncodedValue(rest, AsnEncodingRules.DER, out _, out _, out _, out var length))
            {
                throw new ConfigException($"{path} holds an incomplete revocation list; repair it, and try again");
            }

            kept.AddRange(CertificateAuthority.HasWritten(rest[..length]) ? [] : rest[..length]);
            rest = rest[length..];
        }

        return [.. kept, .. lists];
    }
}
