using System.Formats.Asn1;
using System.Numerics;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Tools.Init;
using ActorEtcd.Persistence.EtcdData;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>
/// Keeps a recovery from letting revoked certificates in again. A host can have a list of its own, and a folder or a
/// bundle can be older than a revocation or a rotation.
/// </summary>
internal sealed class ReplacedRevocations(MemberBundle bundle, string settingsDirectory)
{
    /// <exception cref="EtcdDataException">The host refuses a certificate that the new settings do not.</exception>
    public void Check(SettingsText former, SettingsText next)
    {
        const string Ledger = CertificateLedger.SerialsFile;
        if (CertificateLedger.IsOutdated(InBundle(Ledger), OnHost(Ledger)))
        {
            throw new EtcdDataException(
                "this file is from an earlier recovery or an outdated folder of init; nothing was changed. "
                + "Use the file of the latest recovery, or recover again with the folder's current copy. "
                + $"If that is lost, delete {Path.Combine(settingsDirectory, Ledger)}, run the three phases of "
                + "'init rotate' without their printed steps, and recover again. Clients then need their new files");
        }

        foreach (var setting in TrustKind.Both.Select(static kind => $"ETCD_{kind.ListSetting}"))
        {
            var kept = next[setting] is { } list ? SerialsIn(InBundle(list) ?? OnHost(list)) : [];
            if (former[setting] is { } path && SerialsIn(OnHost(path)).Except(kept).Any())
            {
                throw new EtcdDataException(
                    $"{path} on this host revokes certificates that the new settings do not; nothing was changed. "
                    + $"Recover again with the current folder of init, or with that file and {setting} in the folder "
                    + "of every member. If the list no longer applies, delete it");
            }
        }
    }

    private static string NameOf(string path)
        => path.StartsWith(MemberFolder.OnHost, StringComparison.Ordinal) ? path[MemberFolder.OnHost.Length..] : path;

    private static IEnumerable<BigInteger> SerialsIn(byte[]? content)
    {
        try
        {
            return content is null ? [] : new RevocationLists(content).Serials;
        }
        catch (Exception damage) when (damage is AsnContentException or FormatException)
        {
            // The disaster may have hit this file too.
            return [];
        }
    }

    private byte[]? InBundle(string path) => bundle.Settings.GetValueOrDefault(NameOf(path));

    private byte[]? OnHost(string path)
        => Path.Combine(settingsDirectory, NameOf(path)) is var file && File.Exists(file)
            ? File.ReadAllBytes(file)
            : null;
}
