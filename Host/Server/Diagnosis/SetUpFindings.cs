using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Certificates, releases and settings that will cause trouble.</summary>
internal static class SetUpFindings
{
    private const string Renew = "Renew it: docs/operating/certificates.md#renew-the-certificates";

    /// <summary>The threshold of the alert.</summary>
    private const double ValidSecondsMin = 21 * 86400;

    public static IEnumerable<Finding> Of(ClusterReport cluster) => OfCertificates(cluster).Concat(OfSettings(cluster));

    private static IEnumerable<Finding> OfCertificates(ClusterReport cluster)
    {
        foreach (var member in cluster.Responding)
        {
            var files =
                from series in member.Metrics?.Of("actor_etcd_certificate_expiry_timestamp_seconds") ?? []
                let left = series.Value - cluster.Now.ToUnixTimeSeconds()
                let flag = series.Label("flag") ?? ""
                where left < ValidSecondsMin

                // A file of CAs may keep an expired one beside its successor.
                let isFatal = left <= 0 && flag.EndsWith("cert-file", StringComparison.Ordinal)
                orderby isFatal descending, left
                select (Evidence: $"--{flag} {Expiry(left)}", IsFatal: isFatal);
            if (files.ToArray() is [var worst, ..] all)
            {
                yield return new(
                    worst.IsFatal ? Cause.CertificateExpired : Cause.CertificateExpiring,
                    [member],
                    $"A certificate of {member.Name} {(worst.IsFatal ? "has expired" : "needs renewal")}.",
                    string.Join(", ", all.Select(static file => file.Evidence)),
                    Renew);
            }
        }

        if ((cluster.CallerExpiry - cluster.Now)?.TotalSeconds is < ValidSecondsMin and var own)
        {
            yield return new(
                Cause.CertificateExpiring, [], "Your certificate needs renewal.", $"--cert {Expiry(own)}", Renew);
        }
    }

    private static string Expiry(double left) => left <= 0 ? $"expired {Span(-left)} ago" : $"expires in {Span(left)}";

    private static IEnumerable<Finding> OfSettings(ClusterReport cluster)
    {
        foreach (var member in cluster.Responding)
        {
            if (member.Value("actor_etcd_auth_file_unapplied") == 1)
            {
                yield return new(
                    Cause.AuthFile,
                    [member],
                    $"The auth file of {member.Name} is not the current one.",
                    "it reports a file or password that is unusable or not applied, and its log says which",
                    "Give all members the same files: docs/operating/security.md#members-with-different-files");
            }

            if (member.Value("actor_etcd_unsafe_no_fsync") == 1)
            {
                yield return new(
                    Cause.NoFsync,
                    [member],
                    $"{member.Name} can lose acknowledged writes in a power failure.",
                    "it runs with --unsafe-no-fsync",
                    "Restart it without that flag: docs/operating/cluster.md#rolling-restart");
            }
        }

        var programs = cluster.Responding.Where(static one => one.Program is not null)
            .GroupBy(static one => one.Program);
        if (programs.OrderBy(static group => group.Count()).ToArray() is [var rarest, _, ..] groups)
        {
            yield return new(
                Cause.MixedReleases,
                [.. rarest],
                "The members run different releases.",
                string.Join("; ", groups.Select(static group => $"{group.Key} at {Names(group)}")),
                "Finish the upgrade or the rollback: docs/operating/upgrade.md");
        }
    }
}
