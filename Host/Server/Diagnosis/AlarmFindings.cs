using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Server.Diagnosis;

/// <summary>Active alarms. Listing them by RPC would need a quorum, and in etcd a log entry.</summary>
internal static partial class AlarmFindings
{
    public static IEnumerable<Finding> Of(ClusterReport cluster) => cluster.Responding
        .SelectMany(AlarmsAt).Distinct().Select(alarm => FindingOf(cluster, alarm.Member, alarm.Type));

    private static Finding FindingOf(ClusterReport cluster, ulong id, string type)
    {
        MemberReport[] named = [.. cluster.Members.Where(member => id != 0 && member.Id == id)];
        var summary = $"{type} on {(named is [_] ? Wording.Who : $"member {new MemberId(id)}")}.";
        return named.Length == 0 && new AlarmMember(new MemberId(id), AlarmType.NoSpace).IsFence
                ? new(Cause.Fenced, [], "A standby has fenced this cluster for its promotion.",
                    $"the alarm of the made-up member {id} rejects writes")
            : type == "NOSPACE" ? new(Cause.NoSpace, named, summary, "the alarm is active, so all members reject puts")
            : new(Cause.Corrupt, named, summary, "the alarm is active, so all members reject writes");
    }

    private static IEnumerable<(ulong Member, string Type)> AlarmsAt(MemberReport member) => member.Status is { } status
        ? from error in status.Errors
          let match = Alarm().Match(error)
          where match.Success
          select (DecimalId(match.Groups["id"].Value), match.Groups["type"].Value)
        : from series in member.Metrics!.Of("etcd_debugging_server_alarms")
          where series.Value > 0
          select (MetricSet.IdOf(series.Label("server_id")), series.Label("alarm_type") ?? "");

    private static ulong DecimalId(string text)
        => ulong.TryParse(text, CultureInfo.InvariantCulture, out var id) ? id : 0;

    // etcd leaves out the id 0.
    [GeneratedRegex(@"^(memberID:(?<id>\d+)\s+)?alarm:(?<type>\w+)")]
    private static partial Regex Alarm();
}
