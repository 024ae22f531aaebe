using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Diagnosis;
using ActorEtcd.Host.Server.Observability.Logging;
using ActorEtcd.Host.Tools.Diagnose;
using ActorEtcd.Problems;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Diagnosis;

/// <summary>
/// The findings for made-up reports. A case lists changes of a healthy cluster that m1 leads, each as "MEMBERS:
/// change",
/// and then all findings in order, each as "cause MEMBERS".
/// </summary>
public sealed partial class FindingsSpec
{
    private const string Sick = "actor_etcd_member_sick{reason=";
    private const string Misses = "actor_etcd_peer_link_down{peer=";
    private const string PairIs = "actor_etcd_pair_reason{reason=";
    private const string Expiry = "actor_etcd_certificate_expiry_timestamp_seconds{flag=";
    private const string Trips = "etcd_network_peer_round_trip_time_seconds_bucket";
    private const string Calls = "grpc_server_handled_total{grpc_type=\"unary\",grpc_method=\"Put\",grpc_code=";
    private const string Durations = "etcd_server_request_duration_seconds_bucket{type=\"Range\",le=";
    private const string Backlog = "actor_etcd_backlog_bytes{stage=";
    private const string Window = "2: always actor_etcd_window_bytes 90";
    private const string Backup = "123: actor_etcd_backup_enabled 1";
    private const string Standby = "123: actor_etcd_standby_active 1";
    private const string Moved = "actor_etcd_peer_flags_differ 1";
    private const string Used = "123: etcd_mvcc_db_total_size_in_use_in_bytes 450";
    private const string Watchers = "actor_etcd_client_watchers_limit";
    private const string Protected = $"12: {PairIs}\"record_open\"}} 1";

    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(10_000_000);

    private static readonly string[] Apart =
    [
        "123: no leader", $"123: {Sick}\"isolated\"}} 1", $"23: {Misses}\"1\"}} 1", $"13: {Misses}\"2\"}} 1",
        $"12: {Misses}\"3\"}} 1",
    ];

    private static readonly string[] Strained =
        ["2: read is slow", $"2: {Sick}\"slow_disk\"}} 1", "1: trips 90 91 100"];

    private static readonly Dictionary<string, (int Members, string[] Changes, string Expected)> Cases = new()
    {
        ["healthy"] = (3, [], ""),
        ["single"] = (1, [], ""),
        ["two voters"] = (2, [], ""),
        ["all down"] = (3, ["123: down"], "no_response 123"),
        ["one down"] = (3, ["3: down", $"12: {Misses}\"3\"}} 1"], "unreachable 3, no_tolerance"),
        ["one of five down"] = (5, ["3: down", $"1245: {Misses}\"3\"}} 1"], "unreachable 3"),
        ["learner down"] = (4, ["4: down", "4: learner"], "unreachable 4"),
        ["only the caller misses it"] = (3, ["3: down", $"12: {Misses}\"3\"}} 0"], "unknown 3"),
        ["no metrics"] = (3, ["3: no metrics"], "unknown 3"),
        ["two down"] = (
            3,
            ["23: down", "1: no leader", $"1: {Sick}\"isolated\"}} 1"],
            "unreachable 23, no_quorum, no_leader 1"),
        ["two down, leader not deposed yet"] = (
            3,
            ["23: down", $"1: {Misses}\"2\"}} 1", $"1: {Misses}\"3\"}} 1"],
            "unreachable 23, no_quorum"),
        ["no leader, no status"] = (3, ["123: no leader", "123: no status"], "no_quorum"),
        ["isolated"] = (
            3,
            [$"3: {Misses}\"1\"}} 1", $"2: {Misses}\"3\"}} 1", "3: no leader", "3: problem does not respond"],
            "cut_off 3, no_leader 3, no_tolerance"),
        ["one link, one way"] = (3, [$"3: {Misses}\"2\"}} 1"], "link_down 23"),
        ["link that was fast"] = (3, ["1: trips 90 91 100"], "slow_link 31"),
        ["lossy link"] = (3, ["1: trips 96 105 110", "1: other trips 100 100 100"], "slow_link 31"),
        ["few late round trips"] = (3, ["1: trips 96 99 100", "1: other trips 100 100 100"], ""),
        ["busy leader"] = (3, ["1: trips 96 105 110", "1: other trips 96 100 100"], ""),
        ["long link"] = (3, ["1: trips 0 1 100"], ""),
        ["one slow round trip"] = (3, ["1: trips 99 99 100"], ""),
        ["slow disk"] = (3, [$"2: {Sick}\"slow_disk\"}} 1"], "slow_disk 2"),
        ["slow disk, by survey"] = (3, ["2: warning has a slow disk"], "slow_disk 2"),
        ["hung disk"] = (
            3,
            [$"2: {Sick}\"stalled_disk\"}} 1", $"2: {Sick}\"backlog\"}} 1", "2: behind"],
            "stalled_disk 2, lagging 2"),
        ["two hung disks"] = (
            3,
            [$"23: {Sick}\"stalled_disk\"}} 1", "1: actor_etcd_writes_stalled 1"],
            "stalled_disk 23, writes_stalled"),
        ["full disk"] = (3, ["2: actor_etcd_disk_full 1"], "full_disk 2"),
        ["full disk of a quiet member"] = (3, ["2: actor_etcd_disk_free_bytes 0"], "full_disk 2"),
        ["volume of unknown size"] = (3, ["2: actor_etcd_disk_free_bytes -1"], ""),
        ["two full disks"] = (3, ["23: actor_etcd_disk_full 1"], "full_disk 23, no_disk_space"),
        ["log recovery"] =
            (3, ["3: problem is recovering its log", "3: behind"], "recovering 3, lagging 3, no_tolerance"),
        ["behind"] = (3, ["3: behind"], "lagging 3"),
        ["any other problem"] = (3, ["3: problem is stopping"], "not_ready 3, no_tolerance"),
        ["full quota"] = (
            3,
            ["2: etcd_mvcc_db_total_size_in_use_in_bytes 1000", "123: error memberID:2 alarm:NOSPACE "],
            "quota 2, no_space 2"),
        ["large file of ActorEtcd"] = (3, ["2: etcd_mvcc_db_total_size_in_bytes 900"], ""),
        ["memory quota"] = (
            3,
            ["3: actor_etcd_memory_quota_used_bytes 9", "3: actor_etcd_memory_quota_bytes 10"],
            "memory_quota 3"),
        ["prefix quota"] = (1, ["1: actor_etcd_prefix_quota_max_use_ratio 0.9"], "prefix_quota 1"),
        ["corrupt"] = (
            3,
            ["123: error memberID:3 alarm:CORRUPT ", "3: problem has a CORRUPT alarm"],
            "corrupt 3, no_tolerance"),
        ["corrupt, no majority"] = (3, ["1: error alarm:CORRUPT"], "corrupt"),
        ["alarm, no status"] = (
            3,
            ["123: no status", "1: etcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\"2\"} 1"],
            "no_space 2"),
        ["fence"] = (3, ["123: error memberID:7770000000000000001 alarm:CORRUPT "], "fenced"),
        ["pair"] = (2, [Protected], ""),
        ["dead arbiter"] = (2, [$"12: {PairIs}\"arbiter_fails\"}} 1"], "arbiter 12"),
        ["alone"] = (2, ["2: down", $"1: {PairIs}\"held_here\"}} 1"], "unreachable 2, pair 1, no_tolerance"),
        ["backup"] = (3, [Backup, "1: actor_etcd_backup_age_seconds 30"], ""),
        ["late backup"] = (3, [Backup, "1: actor_etcd_backup_age_seconds 61"], "backup_behind 1"),
        ["failing backup"] = (
            3,
            [Backup, "1: actor_etcd_backup_age_seconds 30", "1: actor_etcd_backup_failures_total 4"],
            "backup_behind 1"),
        ["incident"] = (3, [Backup, "1: actor_etcd_backup_incident 1"], "backup_incident 1"),
        ["no backup URL"] = (3, ["3: actor_etcd_backup_enabled 0", Backup], "backup_missing 3"),
        ["late standby"] = (3, [Standby, "2: actor_etcd_standby_lag_seconds 90"], "standby_behind"),
        ["diverged standby"] = (3, [Standby, "2: actor_etcd_standby_diverged 1"], "standby_diverged"),
        ["loading standby"] = (3, [Standby, "2: actor_etcd_standby_loading 1"], "standby_loading"),
        ["unfinished promotion"] = (3, [Standby, "2: actor_etcd_standby_promoting 1"], "standby_promoting"),
        ["promoted standby"] = (3, ["2: actor_etcd_standby_lag_seconds 90"], ""),
        ["certificate for a month"] = (3, [$"2: {Expiry}\"cert-file\"}} 12600000"], ""),
        ["certificate for a day"] = (3, [$"2: {Expiry}\"cert-file\"}} 1.00864e+07"], "certificate_expiring 2"),
        ["expired CA"] = (3, [$"2: {Expiry}\"trusted-ca-file\"}} 5"], "certificate_expiring 2"),
        ["expired peer certificate"] = (
            3,
            [$"2: {Expiry}\"peer-cert-file\"}} 5", $"13: {Misses}\"2\"}} 1"],
            "certificate_expired 2, cut_off 2"),
        ["mixed releases"] = (3, ["3: actor_etcd_version{version=\"0.6.0\"} 1"], "mixed_releases 3"),
        ["auth file"] =
            (3, ["2: actor_etcd_auth_file_unapplied 1", "13: actor_etcd_auth_file_superseded 0"], "auth_file 2"),
        ["no fsync"] = (1, ["1: actor_etcd_unsafe_no_fsync 1"], "no_fsync 1"),
        ["just started"] = (3, ["123: problem has just started"], ""),
        ["one read fails"] = (3, ["2: read fails"], "read_fails 2"),
        ["read fails for a cause"] = (3, ["2: read fails", "2: behind"], "lagging 2"),
        ["all reads fail"] = (3, ["123: read fails"], "no_reads 123"),
        ["slow read"] = (3, ["2: read is slow"], "slow 2"),
        ["slow read over long links"] = (
            3,
            ["2: read is slow", $"1: {Trips[..^6]}sum{{To=\"2\"}} 15", $"1: {Trips[..^6]}count{{To=\"2\"}} 100"],
            ""),
        ["slow calls"] = (1, [$"1: {Durations}\"0.256\"}} 2", $"1: {Durations}\"+Inf\"}} 9"], "slow 1"),
        ["few slow calls"] = (1, [$"1: {Durations}\"0.256\"}} 90", $"1: {Durations}\"+Inf\"}} 99"], ""),
        ["etcd, most calls fail"] =
            (1, ["1: etcd", $"1: {Calls}\"Unauthenticated\"}} 20", $"1: {Calls}\"OK\"}} 5"], "failures 1"),
        ["burst of failures"] = (1, [.. Had(1, "start", 99, 1), $"1: {Calls}\"Unauthenticated\"}} 20"], ""),
        ["refusal"] = (3, Had(2, "refusals", age: 59, repeats: 1), "refusals 2"),
        ["old refusal"] = (3, Had(2, "refusals", age: 61, repeats: 9), ""),
        ["one election"] = (3, Had(2, "elections", age: 1, repeats: 1), ""),
        ["elections"] = (3, Had(2, "elections", age: 1, repeats: 3), "elections 2"),
        ["crash"] = (3, Had(2, "restarted", age: 5, repeats: 1), "restarted 2"),
        ["restart loop"] = (3, Had(2, "restart_loop", age: 200, repeats: 1), "restart_loop 2"),
        ["restart loop that has ended"] = (3, Had(2, "restart_loop", age: 301, repeats: 0), ""),
        ["waits for a lock"] = (
            3,
            [.. Had(1, "lock_waits", age: 1, repeats: 2), .. Had(2, "lock_waits", age: 1, repeats: 1)],
            ""),
        ["check of a balancer"] = (3, Had(2, "rejections", age: 1, repeats: 150), ""),
        ["flapping peer"] = (3, Had(2, "flapping", age: 5, repeats: 3, "lost link to 3"), "flapping 3"),
        ["member that loses all its peers"] = (
            3,
            [.. Had(2, "flapping", 5, 3, "lost link to 1"), .. Had(2, "flapping", 5, 3, "lost link to 3")],
            "flapping 2"),
        ["outage"] = (3, Had(2, "outage", age: 5, repeats: 5), "outage 2"),
        ["election"] = (3, Had(2, "outage", age: 5, repeats: 2), ""),
        ["outage that lasts"] =
            (3, [.. Had(2, "outage", age: 0, repeats: 9), "2: no leader", $"2: {Sick}\"isolated\"}} 1"], "no_leader 2"),
        ["failures"] = (3, Had(2, "failures", age: 1, repeats: 3, "Range: no"), "failures 2"),
        ["spread failures"] =
            (3, [.. Had(1, "failures", 1, 2, "Range: no"), .. Had(3, "failures", 9, 1, "Watch: no")], "failures 13"),
        ["spread but old failures"] =
            (3, [.. Had(1, "failures", 1, 2, "Range: no"), .. Had(3, "failures", 61, 5, "Range: no")], ""),
        ["different failures"] =
            (3, [.. Had(1, "failures", 1, 2, "Range: no"), .. Had(3, "failures", 1, 2, "Range: never")], ""),
        ["long tail"] = (3, Had(2, "slow", age: 1, repeats: 4), "slow 2"),
        ["long tail over a lossy link"] = (
            3,
            [.. Had(3, "slow", 1, 4), "1: trips 90 90 95", "1: other trips 99 100 100"],
            "slow_link 31, slow 3"),
        ["slow followers"] = (3, ["23: read is slow"], "slow 123"),
        ["starved leader"] = (3, ["23: read is slow", .. Had(1, "briefly_paused", 1, 9)], "paused 1, slow 123"),
        ["long tail at all"] =
            (3, [.. Had(1, "slow", 1, 3), .. Had(2, "slow", 1, 3), .. Had(3, "slow", 1, 2)], "slow 123"),
        ["two stalls"] = (3, [.. Had(1, "slow", 1, 2), .. Had(2, "slow", 1, 2), .. Had(3, "slow", 1, 2)], ""),
        ["fsync spikes"] = (3, [.. Had(2, "slow", 1, 4), .. Had(1, "slow_fsyncs", 1, 3)], "slow_fsyncs 1, slow 2"),
        ["fsyncs in pauses"] = (
            3,
            ["2: read is slow", .. Had(2, "slow_fsyncs", 1, 3), .. Had(2, "briefly_paused", 1, 9)],
            "paused 2, slow 2"),
        ["CPU limit"] = (3, ["2: read is slow", .. Had(2, "throttled", 1, 3)], "throttled 2, slow 2"),
        ["storm of logins"] = (
            3,
            [.. Had(2, "failures", 1, 3, "Authenticate: context deadline exceeded"), .. Had(2, "load", 1, 3)],
            "load 2, failures 2"),
        ["load that has ended"] = (3, ["2: read is slow", .. Had(2, "load", 30, 9)], "slow 2"),
        ["full load"] =
            (3, [.. Had(1, "load", 1, 99), .. Had(1, "throttled", 1, 99), .. Had(1, "slow_fsyncs", 1, 9)], ""),
        ["busy machine"] = (3, Had(1, "briefly_paused", 1, 9), ""),
        ["far leader"] = (3, ["1: trips 90 91 100", "1: other trips 90 91 100"], "slow_link 123"),
        ["old peer flags"] = (3, ["3: actor_etcd_peer_flags_differ 1"], ""),
        ["moved member"] =
            (3, ["3: actor_etcd_peer_flags_differ 1", $"12: {Misses}\"3\"}} 1"], "peer_flags 3, cut_off 3"),
        ["unread log"] = (3, Had(2, "lost_log", age: 1, repeats: 1), "lost_log 2"),
        ["behind its disk"] = (3, ["3: behind", $"3: always {Backlog}\"wal\"}} 9"], "lagging 3"),
        ["behind its link"] = (3, ["3: behind", "3: etcd_server_proposals_committed_total 999"], "lagging 3"),
        ["serves over open links"] = (3, ["23: problem does not respond"], "peer_url 23, no_tolerance"),
        ["was out of files"] = (3, Had(2, "open_files", age: 5, repeats: 1), "open_files 2"),
        ["is out of files"] = (
            3, ["3: down", "3: problem does not respond", $"12: {Misses}\"3\"}} 0"], "unreachable 3, no_tolerance"),
        ["few old failures"] = (3, Had(2, "failures", age: 61, repeats: 2), ""),
        ["few failures"] = (3, Had(2, "failures", age: 1, repeats: 2), ""),
        ["wrong peer URL"] = (3, ["3: problem does not respond"], "peer_url 3, no_tolerance"),
        ["etcd, burst of expired tokens"] =
            (1, ["1: etcd", $"1: {Calls}\"Unauthenticated\"}} 20", $"1: {Calls}\"OK\"}} 500"], ""),
        ["backlog"] = (3, [Window, $"2: always {Backlog}\"apply\"}} 70"], "backlog 2"),
        ["checkpoint under way"] = (3, [Window, $"2: always {Backlog}\"checkpoint\"}} 45"], ""),
        ["renewal"] = (3, ["3: problem fails the TLS handshake: x509: no"], "peer_certificate 3, no_tolerance"),
        ["open files"] = (1, ["1: always process_open_fds 9", "1: always process_max_fds 10"], "open_files 1"),
        ["clock"] = (3, ["2: late clock"], "clock 2"),
        ["etcd, refusal"] = (3, ["123: etcd", $"2: {Calls}\"ResourceExhausted\"}} 1"], "refusals 2"),
        ["etcd, hung disks"] = (3, ["123: etcd", "123: read fails"], "no_reads 123"),
        ["etcd"] = (3, ["123: etcd"], ""),
        ["etcd, large file"] = (3, ["123: etcd", "2: etcd_mvcc_db_total_size_in_bytes 900"], "quota 2"),
        ["etcd, link"] = (3, ["123: etcd", "2: etcd_network_active_peers{Local=\"2\",Remote=\"3\"} 0"], "link_down 23"),
        ["etcd, peer counted twice"] = (3, ["123: etcd", "2: etcd_network_active_peers{Remote=\"3\"} 2"], ""),
        ["etcd, link that was never up"] = (3, ["123: etcd", "2: never met 3", "3: never met 2"], "link_down 23"),
        ["one cut"] = (3, Had(1, "idle_timeout", age: 1, repeats: 1), ""),
        ["a cut at two members"] = (
            3,
            [.. Had(1, "idle_timeout", age: 1, repeats: 1), .. Had(2, "idle_timeout", age: 5, repeats: 1)],
            "idle_timeout 12"),
        ["only a note"] = (3, Had(1, "large_responses", age: 1, repeats: 9), ""),
        ["no links"] = (3, Apart, "cut_off 123, no_quorum, no_leader 123"),
        ["all moved"] = (3, [.. Apart, $"123: {Moved}"], "peer_flags 123, cut_off 123, no_quorum, no_leader 123"),
        ["one moved, no links"] = (3, [.. Apart, $"3: {Moved}"], "peer_flags 3, cut_off 123, no_quorum, no_leader 123"),
        ["partition"] = (5, [$"45: {Misses}\"1\"}} 1", $"45: {Misses}\"2\"}} 1"], "link_down 1245"),
        ["older copies"] = (3, ["123: no leader", $"12: {Sick}\"recovering\"}} 1"], "recovering 12, no_quorum"),
        ["one older copy"] = (3, ["123: no leader", $"1: {Sick}\"recovering\"}} 1"], "recovering 1, no_quorum"),
        ["flood"] = (
            3,
            [.. Strained, .. Had(1, "load", 1, 9, "over 8 MiB of requests a second")],
            "load 1, slow_disk 2, slow_link 31, slow 2"),
        ["scans beside a slow disk"] = (
            3, [.. Strained, .. Had(1, "load", 1, 9, "long scans")], "load 1, slow_disk 2, slow_link 31, slow 2"),
        ["two faults"] = (5, ["3: down", "2: behind"], "unreachable 3, lagging 2"),
        ["denied calls beside a fault"] = (
            3, ["2: behind", .. Had(2, "failures", 1, 3, "Put: denied")], "lagging 2, failures 2"),
        ["smaller quota"] = (3, [Used, "2: etcd_server_quota_backend_bytes 500"], "quota 2"),
        ["equal quotas"] = (3, [Used, "123: etcd_server_quota_backend_bytes 500"], "quota 123"),
        ["smaller budget"] = (
            3,
            [$"2: {Watchers} 8", $"13: {Watchers} 99", .. Had(2, "refusals", 1, 1, "exceeded budget of watchers")],
            "refusals 2"),
        ["smaller budget that is not exceeded"] = (
            3,
            [$"2: {Watchers} 8", $"13: {Watchers} 99", .. Had(2, "refusals", 1, 1, "exceeded budget of streams")],
            "refusals 2"),
        ["leader without CPU"] = (3, Late(before: 20, count: 3, seconds: 0.6), "paused 1"),
        ["leader at its CPU limit"] = (3, [.. Late(20, 3, 0.6), .. Had(1, "throttled", 1, 9)], "throttled 1, paused 1"),
        ["first late heartbeats"] = (3, Late(before: 6, count: 3, seconds: 0.9), ""),
        ["two long delays"] = (3, Late(before: 20, count: 2, seconds: 0.9), ""),
        ["three short delays"] = (3, Late(before: 20, count: 3, seconds: 0.39), ""),
        ["delays of a short heartbeat interval"] = (3, Late(before: 20, count: 30, seconds: 0.6), ""),
        ["etcd, slow disk"] = (3, ["123: etcd", "2: fsyncs"], "slow_disk 2"),
        ["etcd, isolated in a later term"] = (3, ["123: etcd", "3: no leader", "3: later term"], "no_leader 3"),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Reports_give_each_cause_before_its_effects(string name)
    {
        var findings = FindingsOf(name);
        var found = findings.All.Select(static one =>
            $"{Wording.Label(one.Cause)} {string.Concat(one.Members.Select(static member => member.Id))}".TrimEnd());
        Assert.Equal(Cases[name].Expected, string.Join(", ", found));
        Assert.All(findings.All, static one => Assert.Matches(@"docs/\S+\.md|'etcdctl ", one.Next));
        Assert.All(findings.All, static one => Assert.NotEmpty(one.Evidence));
        Assert.All(
            findings.Cluster.Members.Where(static member => !member.Responds),
            member => Assert.Equal("unknown", findings.StateOf(member)));
    }

    [Theory]
    [InlineData("healthy", 0)]
    [InlineData("one down", 1)]
    [InlineData("only the caller misses it", 1)]
    [InlineData("full disk", 1)]
    [InlineData("alone", 1)]
    [InlineData("two full disks", 2)]
    [InlineData("two hung disks", 2)]
    [InlineData("two down", 2)]
    [InlineData("all down", 2)]
    [InlineData("full quota", 2)]
    [InlineData("one read fails", 1)]
    [InlineData("all reads fail", 2)]
    [InlineData("failures", 1)]
    [InlineData("spread failures", 1)]
    public void Verdict_is_that_of_the_worst_finding(string name, int verdict)
        => Assert.Equal(verdict, (int)FindingsOf(name).Verdict);

    [Theory]
    [InlineData("no leader, no status", "no_leader")]
    [InlineData("two down, leader not deposed yet", "no_quorum")]
    public void Member_without_a_quorum_is_not_healthy(string name, string state)
    {
        var findings = FindingsOf(name);
        Assert.Equal(state, findings.StateOf(findings.Cluster.Members[0]));
    }

    [Theory]
    [InlineData("few failures", 1)]
    [InlineData("is out of files", 0)]
    public void Silent_endpoint_is_a_finding_unless_a_silent_member_explains_it(string name, int added)
    {
        var before = FindingsOf(name);
        var after = new Findings(before.Cluster with { EndpointErrors = ["old:2379: Connection refused"] });
        Assert.Equal((before.All.Count + added, Verdict.AtRisk), (after.All.Count, after.Verdict));
    }

    [Theory]
    [InlineData("spread failures", "Calls of Range, Watch keep failing at m1 and m3 with 'no'.")]
    [InlineData("behind", "applies them late")]
    [InlineData("behind its disk", "stores them late")]
    [InlineData("behind its link", "entries arrive late")]
    [InlineData("serves over open links", "it has a leader, but 2 of 3 voters")]
    [InlineData("no leader, no status", "keep their data directories")]
    [InlineData("two down", "actor-etcd recover")]
    [InlineData("full disk", "other files")]
    [InlineData("storm of logins", "take longer than their clients wait")]
    public void Finding_says_what_tells_its_causes_apart(string name, string words) => Assert.Contains(
        FindingsOf(name).All,
        one => $"{one.Summary} {one.Evidence} {one.Next}".Contains(words, StringComparison.Ordinal));

    [Theory]
    [InlineData("name lookup failed: Resource temporarily unavailable", "Repair DNS")]
    [InlineData("refused: the member expects TLS, but was dialed at http://", "Compare the scheme")]
    [InlineData("No route to host", "Check that the host still has")]
    [InlineData("Connection refused", "Compare the address")]
    [InlineData("Connection timed out", "Check the network")]
    public void Advice_for_a_lost_link_follows_its_last_dial(string reason, string advice)
    {
        var cluster = FindingsOf("one link, one way").Cluster;
        LogLine[] log =
        [
            new(PeerProblems.DialFailed(2, "dial http://m: Connection refused").Line, Age: 90),
            new(PeerProblems.DialFailed(2, $"dial http://m: {reason}").Line, Age: 9),
        ];
        MemberReport[] members = [.. cluster.Members.Select(one => one with { Log = log })];
        var findings = new Findings(cluster with { Members = members });
        Assert.StartsWith(advice, Assert.Single(findings.All).Next, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Connection reset by peer", "Connection refused", "Compare the address")]
    [InlineData("Connection refused", "No route to host", "Check that the host still has")]
    [InlineData("tls: bad certificate", "Connection refused", "Compare the address")]
    public void Advice_for_two_dials_of_the_same_age_follows_the_later(string earlier, string later, string advice)
    {
        var cluster = FindingsOf("one link, one way").Cluster;
        LogLine[] log = [FailedDial(earlier), FailedDial(later)];
        MemberReport[] members = [.. cluster.Members.Select(one => one with { Log = log })];
        var findings = new Findings(cluster with { Members = members });
        Assert.StartsWith(advice, Assert.Single(findings.All).Next, StringComparison.Ordinal);

        static LogLine FailedDial(string reason)
            => new(PeerProblems.DialFailed(2, $"dial http://m: {reason}").Line, Age: 9);
    }

    [Theory]
    [InlineData(1, "Look for 'rejected connection")]
    [InlineData(600, "Check the network")]
    public void Advice_for_a_lost_link_without_logs_follows_recent_rejections(int age, string advice)
    {
        var cluster = FindingsOf("one link, one way").Cluster;
        var rejections = $$"""

            {{Symptom.RejectionsMetric}}{listener="peer"} 2
            {{Symptom.AgeMetric}}{symptom="rejections",detail="{{Symptom.Rejected("peer")}}"} {{age}}

            """;
        MemberReport[] members = [.. cluster.Members.Select(
            one => one with { Metrics = new(one.Metrics!.Text + rejections, one.Metrics.At) })];
        var findings = new Findings(cluster with { Members = members });
        Assert.StartsWith(advice, findings.All[0].Next, StringComparison.Ordinal);
    }

    [Fact]
    public void Failures_at_one_member_do_not_blame_its_flags() => Assert.StartsWith(
        "Look up the error", Assert.Single(FindingsOf("failures").All).Next, StringComparison.Ordinal);

    [Theory]
    [InlineData("one down", "Connection refused", null, "Run 'journalctl -u actor-etcd'")]
    [InlineData("one down", "Connection refused", "Connection refused", "Run 'journalctl -u actor-etcd'")]
    [InlineData("one down", "Connection refused", "Connection timed out", "Read its log")]
    [InlineData("one down", "timed out", "No route to host", "Check the host")]
    [InlineData("only the caller misses it", "Connection refused", null, "Compare its '--listen-client-urls'")]
    [InlineData("only the caller misses it", "timed out", null, "Look for a firewall")]
    public void Advice_for_a_silent_member_follows_the_dials_of_both_ports(
        string name, string ofClient, string? ofPeer, string advice)
    {
        var cluster = FindingsOf(name).Cluster;
        LogLine[] log = ofPeer is null ? [] : [new(PeerProblems.DialFailed(3, ofPeer).Line, Age: 9)];
        MemberReport[] members =
            [.. cluster.Members.Select(one => one.Responds ? one with { Log = log } : one with { Error = ofClient })];
        var findings = new Findings(cluster with { Members = members });
        Assert.StartsWith(advice, findings.All[0].Next, StringComparison.Ordinal);
    }

    [Fact]
    public void Finding_of_a_pair_has_the_remedy_of_its_log_line() => Assert.Equal(
        $"{PairProblems.ArbiterFails("", "").Remedy}: docs/operating/arbiter.md",
        Assert.Single(FindingsOf("dead arbiter").All).Next);

    [Fact]
    public void Full_quota_of_etcd_is_first_to_be_defragmented() => Assert.StartsWith(
        "Run 'etcdctl defrag'", Assert.Single(FindingsOf("etcd, large file").All).Next, StringComparison.Ordinal);

    [Fact]
    public void Certificate_of_the_caller_that_expires_soon_is_found()
    {
        var cluster = FindingsOf("healthy").Cluster with { CallerExpiry = Now.AddDays(3) };
        Assert.Equal("--cert expires in 3 days", Assert.Single(new Findings(cluster).All).Evidence);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, true)]
    public void Member_is_ready_if_one_peer_finds_it_so_but_not_on_its_own_word(int content, bool isFound)
    {
        var (troubled, healthy) = (FindingsOf("any other problem").Cluster, FindingsOf("healthy").Cluster);
        MemberReport[] members = [.. troubled.Members];
        members[content] = healthy.Members[content];
        Assert.Equal(isFound, new Findings(troubled with { Members = members }).All.Count > 0);
    }

    [Theory]
    [InlineData("http://10.0.0.1:2379", "http://localhost:2379", true)]
    [InlineData("m1.example:2379", "http://0.0.0.0:2379,https://[::1]:2379", true)]
    [InlineData("127.0.0.1:2379", "http://localhost:2379", false)]
    [InlineData("http://10.0.0.1:2379", "https://10.0.0.1:2380/", true)]
    [InlineData("http://10.0.0.1:2379", "http://10.0.0.1:2380,http://localhost:2379", true)]
    [InlineData("http://10.0.0.1:2379", "http://10.0.0.1:2380,http://10.0.0.1:2379", false)]
    [InlineData("http://10.0.0.1:2379", "http://localhost:2379,http://m1.example:2379", false)]
    public void Member_that_serves_other_hosts_must_advertise_a_url_for_them(string asked, string urls, bool isFound)
    {
        var healthy = FindingsOf("healthy").Cluster;
        var first = healthy.Members[0] with
        {
            Endpoint = asked,
            Listed = new() { ClientURLs = { urls.Split(',') }, PeerURLs = { "http://10.0.0.1:2380" } },
        };
        var findings = new Findings(healthy with { Members = [first, .. healthy.Members.Skip(1)] });
        Assert.Equal(isFound, findings.All is [{ Cause: Cause.ClientUrl }]);
    }

    [Theory]
    [InlineData("few failures", true)]
    [InlineData("few old failures", false)]
    [InlineData("failures", false)]
    public void Failure_that_is_too_rare_for_a_finding_is_a_note_for_a_minute(string name, bool isNoted)
        => Assert.Equal(isNoted, FindingsOf(name).Notes is [{ Cause: Cause.RareFailures }]);

    [Fact]
    public void Member_that_only_its_peers_reach_is_to_be_checked_first() => Assert.StartsWith(
        "Check its '--listen-client-urls'",
        Assert.Single(FindingsOf("only the caller misses it").All).Next,
        StringComparison.Ordinal);

    [Theory]
    [InlineData("refusal", 1)]
    [InlineData("clock", 0)]
    public void Members_own_warnings_are_not_quoted_for_a_fault_that_logs_none(string name, int quotes)
    {
        var cluster = FindingsOf(name).Cluster;
        MemberReport[] members = [.. cluster.Members.Select(static one => one with { Log = [new("slow", Age: 1)] })];
        Assert.Equal(quotes, Assert.Single(new Findings(cluster with { Members = members }).All).Logged.Count);
    }

    [Fact]
    public void Line_that_gives_its_own_remedy_is_quoted_before_newer_unknown_ones()
    {
        var cluster = FindingsOf("was out of files").Cluster;
        var known = ResourceProblems.OpenFiles("there").Line;
        LogLine[] log = [new("slow", Age: 1), new(known, Age: 5)];
        MemberReport[] members = [.. cluster.Members.Select(one => one with { Log = log })];
        var finding = Assert.Single(new Findings(cluster with { Members = members }).All);
        Assert.EndsWith(known, finding.Logged[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Symptom_that_has_ended_is_shown_with_its_age()
        => Assert.EndsWith("last 61 s ago", Assert.Single(FindingsOf("old refusal").Earlier), StringComparison.Ordinal);

    [Fact]
    public void Every_cause_has_advice_and_that_for_etcd_names_only_its_commands()
    {
        Cause[] ofEtcd =
        [
            Cause.SplitBrain, Cause.CertificateExpired, Cause.NoResponse, Cause.Handshake, Cause.Proxy,
            Cause.OtherCluster, Cause.Unreachable, Cause.SlowDisk, Cause.CutOff, Cause.LinkDown, Cause.SlowLink,
            Cause.NoQuorum, Cause.WritesStalled, Cause.Corrupt, Cause.Quota, Cause.OpenFiles, Cause.NoSpace,
            Cause.NoLeader, Cause.Lagging, Cause.NoTolerance, Cause.Flapping, Cause.Refusals, Cause.Elections,
            Cause.NoReads, Cause.ReadFails, Cause.Failures, Cause.Slow, Cause.Unknown, Cause.Clock,
        ];
        Assert.All(Enum.GetValues<Cause>(), static cause => Assert.NotEmpty(Catalogue.RemedyOf(cause, isEtcd: false)));
        Assert.All(ofEtcd, static cause => Assert.DoesNotMatch(
            "safe-to-stop|etcdctl (top|quota|standby)|actor-etcd", Catalogue.RemedyOf(cause, isEtcd: true)));
    }

    [Fact]
    public void Pages_of_the_advice_exist_and_are_served_by_the_dashboard()
    {
        var advice = string.Join(' ', Enum.GetValues<Cause>().Select(static one => Catalogue.RemedyOf(one, false)));
        var served = typeof(Catalogue).Assembly.GetManifestResourceNames();
        Assert.NotEmpty(Page().Matches(advice));
        Assert.All(Page().Matches(advice), page => Assert.Contains($"dashboard/{page}", served));
    }

    [Theory]
    [InlineData("rejected connection on peer endpoint from x: cluster ID mismatch: y", "The peer belongs to another")]
    [InlineData("prober detected unhealthy status of remote peer 1: x509: expired", "Fix the certificate")]
    [InlineData("rejected connection on peer endpoint from x: member ID mismatch: y", "Check that the peer is")]
    [InlineData("rejected connection on peer endpoint from x: x509: expired", "Fix the certificate")]
    [InlineData("tls: no handshake (client sent an HTTP request to an HTTPS server)", "Give the client an endpoint")]
    [InlineData("the write-ahead log in /data failed", "Check or replace the disk")]
    [InlineData("etcdserver: too many requests", null)]
    [InlineData("lost TCP streaming connection with remote peer 1: the heap is full; raise it", null)]
    public void Log_line_gets_the_action_of_its_last_known_phrase(string line, string? action)
        => Assert.Equal(action, Catalogue.RemedyOf(line)?[..(action?.Length ?? 1)]);

    [Theory]
    [InlineData(30, true)]
    [InlineData(5, false)]
    public void Last_words_are_quoted_first_unless_the_member_has_run_since(int lostAge, bool areQuoted)
    {
        var cluster = FindingsOf("one down").Cluster;
        LogLine[] log =
        [
            new(PeerProblems.Lost(3, "closed").Line, lostAge),
            new($"{RecentWarnings.LastWords} 3, reason: no such port", Age: 20),
            new(PeerProblems.DialFailed(3, "Connection refused").Line, Age: 1),
        ];
        MemberReport[] members = [.. cluster.Members.Select(one => one.Responds ? one with { Log = log } : one)];
        var logged = new Findings(cluster with { Members = members }).All[0].Logged.ToList();
        Assert.Equal(
            areQuoted ? 0 : -1, logged.FindIndex(static one => one.Contains("such", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("only a note", "m1 has sent")]
    [InlineData("waits for a lock", "Each of m1 and m2 has clients")]
    [InlineData("check of a balancer", "m2 rejects")]
    public void Note_is_shown_and_leaves_the_cluster_healthy(string name, string note)
    {
        var findings = FindingsOf(name);
        Assert.Equal(Verdict.Healthy, findings.Verdict);
        Assert.Matches($"The cluster is healthy.*\n\nNote: {note}", DiagnosisText.Of(findings));
    }

    [Theory]
    [InlineData("two down", "unreachable")]
    [InlineData("no links", "cut_off")]
    [InlineData("all moved", "peer_flags")]
    [InlineData("older copies", "recovering")]
    [InlineData("two full disks", "full_disk")]
    [InlineData("full quota", "quota")]
    [InlineData("flood", "load")]
    [InlineData("storm of logins", "load")]
    [InlineData("leader at its CPU limit", "throttled")]
    [InlineData("scans beside a slow disk", "load slow_disk")]
    [InlineData("two faults", "unreachable lagging")]
    [InlineData("denied calls beside a fault", "lagging failures")]
    public void Finding_is_an_effect_only_of_what_explains_it(string name, string roots) => Assert.Equal(
        roots.Split(' '),
        FindingsOf(name).All.Where(static one => one.Root is null).Select(static one => Wording.Label(one.Cause)));

    [Theory]
    [InlineData("all moved", true)]
    [InlineData("one moved, no links", false)]
    [InlineData("moved member", false)]
    [InlineData("older copies", true)]
    [InlineData("one older copy", false)]
    public void First_step_leads_to_recover_only_if_no_quorum_can_form(string name, bool leads)
        => Assert.Equal(leads, FindingsOf(name).All[0].Next.Contains("actor-etcd recover", StringComparison.Ordinal));

    [Theory]
    [InlineData("smaller quota", "^m2 has a lower '--quota-backend-bytes' than m1")]
    [InlineData("smaller budget", "^m2 has a lower '--max-client-watchers' than m1")]
    [InlineData("smaller budget that is not exceeded", "^Find the client")]
    [InlineData("equal quotas", "^If '--auto-compaction-retention' is 0.*raise.*Delete keys only")]
    [InlineData("memory quota", "^If '--auto-compaction-retention' is 0.*raise.*Delete keys only")]
    public void Advice_at_a_limit_begins_with_a_setting_and_deletes_last(string name, string advice)
        => Assert.Matches(advice, FindingsOf(name).All[0].Next);

    [Theory]
    [MemberData(nameof(Names))]
    public void Text_fits_one_screen_unless_it_is_verbose_and_has_everything(string name)
    {
        var cluster = FindingsOf(name).Cluster;
        LogLine[] log = [new(PeerProblems.DialFailed(2, string.Join(' ', Enumerable.Repeat("long", 99))).Line, Age: 9)];
        MemberReport[] members = [.. cluster.Members.Select(one => one with { Log = log })];
        var findings = new Findings(cluster with { Members = members });
        var (brief, whole) = (DiagnosisText.Of(findings), DiagnosisText.Of(findings, isVerbose: true));
        var lines = brief.TrimEnd().Split('\n');
        Assert.True(lines.Length <= 24 && lines.All(static line => line.Length <= 100), brief);
        Assert.DoesNotMatch(findings.All.Count > 0 ? @"etcd_\w|Missing for" : @"etcd_\w", brief);
        whole = string.Join(' ', whole.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
        Assert.All(findings.All, one => Assert.Contains(
            $"{one.Summary} Evidence: {one.Evidence.Trim()}", whole, StringComparison.Ordinal));
    }

    [Fact]
    public void Causes_and_metrics_are_those_of_the_manual()
    {
        var (page, metrics) =
            (Repository.Read("docs/reference/diagnose.md"), Repository.Read("docs/reference/metrics.md"));
        Assert.All(Enum.GetValues<Cause>(), cause => Assert.Contains(
            $"`{Wording.Label(cause)}`{(cause.Severity() == Verdict.NotServing ? "*" : "")}",
            page, StringComparison.Ordinal));
        var read = Repository.Files("Host/Server/Diagnosis", ".cs")
            .Concat(Repository.Files("Host/Tools/Diagnose", ".cs"))
            .SelectMany(static file => Metric().Matches(Repository.Read(file)));
        Assert.All(read, name => Assert.Contains($"`{name.Groups[1]}`", metrics, StringComparison.Ordinal));
    }

    private static string[] Had(int member, string symptom, int age, int repeats, string detail = "it") =>
    [
        $"{member}: {Symptom.AgeMetric}{{symptom=\"{symptom}\",detail=\"{detail}\"}} {age}",
        $"{member}: {Symptom.RepeatsMetric}{{symptom=\"{symptom}\",detail=\"{detail}\"}} {repeats}",
    ];

    /// <summary>The leader's late heartbeats before the two samples, and those in the second between them.</summary>
    private static string[] Late(int before, int count, double seconds) =>
    [
        $"1: before etcd_server_heartbeat_send_failures_total {before}", $"1: before {Symptom.HeartbeatDelayMetric} 0",
        $"1: etcd_server_heartbeat_send_failures_total {before + count}",
        FormattableString.Invariant($"1: {Symptom.HeartbeatDelayMetric} {seconds}"),
    ];

    private static Findings FindingsOf(string name)
    {
        var (count, changes, _) = Cases[name];
        string[] ChangesOf(int id) =>
            [.. changes.Select(static one => one.Split(": ", 2)).Where(one => one[0].Contains((char)('0' + id)))
                .Select(static one => one[1])];

        string Said(int id, string kind)
            => ChangesOf(id).FirstOrDefault(one => one.StartsWith(kind, StringComparison.Ordinal))?[kind.Length..]
                ?? "";

        var ids = Enumerable.Range(1, count).ToArray();
        var survey = new SafeToStopReport(true, "", "", 0, 0, 0, [.. ids.Select(id => new SafeToStopReport.Entry(
            $"{id}", $"m{id}", false, Said(id, "problem ") == "", Said(id, "problem "), Said(id, "warning ")))]);
        return new(new ClusterReport([.. ids.Select(id => MemberOf(id, ChangesOf(id), survey))], Now));
    }

    private static MemberReport MemberOf(int id, string[] changes, SafeToStopReport survey)
    {
        var member = new MemberReport((ulong)id, $"m{id}") { IsLearner = changes.Contains("learner") };
        var hasLeader = !changes.Contains("no leader");
        var status = new StatusResponse
        {
            Leader = hasLeader ? 1u : 0,
            RaftTerm = changes.Contains("later term") ? 9u : 2,
        };
        status.Errors.Add(
            from change in changes where change.StartsWith("error ", StringComparison.Ordinal) select change[6..]);

        // The first series of a name counts. Everybody is far behind the present commit index, as under load.
        string[] always =
        [
            changes.Contains("etcd")
                ? "etcd_server_version{server_version=\"3.7.1\"} 1" : "actor_etcd_version{version=\"0.7.0\"} 1",
            $"etcd_server_has_leader {(hasLeader ? 1 : 0)}",
            $"etcd_server_is_leader {(hasLeader && id == 1 ? 1 : 0)}",
            "etcd_server_quota_backend_bytes 1000",
        ];
        string[] steady =
            [.. from one in changes where one.StartsWith("always ", StringComparison.Ordinal) select one[7..]];
        string[] earlier =
        [
            .. steady,
            .. from one in changes where one.StartsWith("before ", StringComparison.Ordinal) select one[7..],
            "etcd_server_proposals_committed_total 1000",
            "etcd_disk_wal_fsync_duration_seconds_count 10", "etcd_disk_wal_fsync_duration_seconds_sum 1",
            .. RoundTrips(changes, isEarlier: true),
        ];
        string[] latest =
        [
            .. steady,
            .. changes.Where(static one => one.Split(' ', '{')[0].Contains('_', StringComparison.Ordinal)),
            .. always,
            .. from peer in Enumerable.Range(1, survey.Members.Count)
               where changes.Contains("etcd") && peer != id && !changes.Contains($"never met {peer}")
               select $"etcd_network_active_peers{{Local=\"{id}\",Remote=\"{peer}\"}} 1",
            .. RoundTrips(changes, isEarlier: false),
            "etcd_server_proposals_committed_total 90000",
            $"etcd_server_proposals_applied_total {(changes.Contains("behind") ? 999 : 1000)}",
            "etcd_disk_wal_fsync_duration_seconds_count 12",
            $"etcd_disk_wal_fsync_duration_seconds_sum {(changes.Contains("fsyncs") ? 2 : 1)}",
        ];
        return changes.Contains("down") ? member with { Error = "refused" }
            : changes.Contains("no metrics") ? member with { Status = status, Error = "no metrics" }
            : member with
            {
                Status = changes.Contains("no status") ? null : status,
                Earlier = new(string.Join('\n', earlier), TimeSpan.Zero),
                Metrics = new(string.Join('\n', latest), TimeSpan.FromSeconds(1))
                {
                    ClockOffset = TimeSpan.FromSeconds(changes.Contains("late clock") ? -600 : 1),
                },
                Read = new(
                    TimeSpan.FromMilliseconds(changes.Contains("read is slow") ? 400 : 5),
                    changes.Contains("read fails") ? "timed out" : null),
                Readiness = changes.Contains("etcd") ? null : survey,
            };
    }

    /// <summary>
    /// "trips A B C" are the round trips to m3 within 51 ms, within 205 ms, and all. Those after the 90th are new.
    /// "other trips" are those to m2.
    /// </summary>
    private static IEnumerable<string> RoundTrips(string[] changes, bool isEarlier) =>
        from change in changes
        where change.Contains("trips ", StringComparison.Ordinal)
        let peer = change.StartsWith("other ", StringComparison.Ordinal) ? 2 : 3
        from bucket in change.Split(' ').TakeLast(3).Select(int.Parse).Zip(["0.0512", "0.2048", "+Inf"])
        let count = isEarlier ? Math.Min(bucket.First, 90) : bucket.First
        select $"{Trips}{{To=\"{peer}\",le=\"{bucket.Second}\"}} {count}";

    [GeneratedRegex(@"docs/[\w/-]+\.md")]
    private static partial Regex Page();

    [GeneratedRegex("\"((?:actor_)?etcd_\\w+?)(?:_bucket|_count|_sum)?\"")]
    private static partial Regex Metric();
}
