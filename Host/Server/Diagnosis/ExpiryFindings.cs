using ActorEtcd.Host.Client.Tls;
using static ActorEtcd.Host.Server.Diagnosis.Wording;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Certificates that have expired, or will soon.</summary>
internal static class ExpiryFindings
{
    /// <summary>The threshold of the alert.</summary>
    private const double ValidSecondsMin = 21 * 86400;

    /// <summary>Whether every handshake with the member has failed because its certificate has expired.</summary>
    public static bool Silences(MemberReport member) => !member.Responds && member.Error.Split("; ").All(
        static error => TlsFailure.IsAboutDates(error) && !TlsFailure.IsNotYetValid(error)
            && !error.Contains("remote error", StringComparison.Ordinal));

    public static IEnumerable<Finding> Of(ClusterReport cluster)
    {
        foreach (var member in cluster.Members.Where(Silences))
        {
            yield return new(Cause.CertificateExpired, [member], $"A certificate of {Who} has expired.", member.Error);
        }

        foreach (var member in cluster.Responding)
        {
            var files =
                from series in member.Metrics?.Of("actor_etcd_certificate_expiry_timestamp_seconds") ?? []
                let left = series.Value - cluster.Now.ToUnixTimeSeconds()
                let flag = series.Label("flag") ?? ""
                where left < ValidSecondsMin

                // A file of CAs may keep an expired one beside its successor, and then the links work.
                let isCutOff = flag == "peer-trusted-ca-file" && !member.HasLeader
                let isFatal = left <= 0 && (isCutOff || flag.EndsWith("cert-file", StringComparison.Ordinal))
                orderby isFatal descending, left
                select (Evidence: $"--{flag} {Expiry(left)}", IsFatal: isFatal);
            if (files.ToArray() is [var worst, ..] all)
            {
                yield return new(
                    worst.IsFatal ? Cause.CertificateExpired : Cause.CertificateExpiring,
                    [member],
                    $"A certificate of {Who} {(worst.IsFatal ? "has expired" : "needs renewal")}.",
                    string.Join(", ", all.Select(static file => file.Evidence)));
            }
        }

        if ((cluster.CallerExpiry - cluster.Now)?.TotalSeconds is < ValidSecondsMin and var own)
        {
            var cause = own <= 0 ? Cause.CertificateExpired : Cause.CertificateExpiring;
            yield return new(cause, [], "Your certificate needs renewal.", $"--cert {Expiry(own)}");
        }
    }

    private static string Expiry(double left) => left <= 0 ? $"expired {Span(-left)} ago" : $"expires in {Span(left)}";
}
