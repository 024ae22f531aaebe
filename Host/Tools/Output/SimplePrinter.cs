using System.Globalization;
using System.Text;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Output;

/// <summary>The format "simple", for people and scripts.</summary>
internal sealed class SimplePrinter(PrinterOptions options) : CtlPrinter("simple", options)
{
    public override void Print(object reply, params string[] details)
    {
        switch (reply)
        {
            case RangeResponse or PutResponse or DeleteRangeResponse or TxnResponse or WatchResponse:
                Kv((IMessage)reply);
                break;
            case LeaseLeasesResponse leases:
                Line($"found {leases.Leases.Count} leases");
                leases.Leases.ToList().ForEach(lease => Line(Lease(lease.ID)));
                break;
            case LeaseTimeToLiveResponse timeToLive:
                TimeToLive(timeToLive, withKeys: details.Length > 0);
                break;
            case MemberListResponse members:
                Out.Write(CtlRows.Of(members).Lines());
                break;
            case AlarmResponse alarms:
                string end = Version.Minor >= 7 ? "" : " ";
                alarms.Alarms.ToList().ForEach(alarm => Line($"memberID:{alarm.MemberID} alarm:{FieldsPrinter.NameOf(alarm.Alarm)}{end}"));
                break;
            case AuthRoleGetResponse role:
                RoleText.Write(Out, details[0], role, Version);
                break;
            case AuthRoleListResponse roles:
                roles.Roles.ToList().ForEach(Line);
                break;
            case AuthUserListResponse users:
                users.Users.ToList().ForEach(Line);
                break;
            case AuthUserGetResponse user:
                Line($"User: {details[0]}\nRoles:{string.Concat(user.Roles.Select(static role => " " + role))}");
                break;
            default:
                Line(Sentence((IMessage)reply, details));
                break;
        }
    }

    public override void Health(IReadOnlyList<EndpointHealth> endpoints)
    {
        foreach (var one in endpoints)
        {
            // etcdctl 3.4 prints healthy endpoints to standard error too.
            (one.IsHealthy && one.Error.Length == 0 && Version.Minor > 4 ? Out : Error).WriteLine(one.Error.Length == 0
                ? $"{one.Endpoint} is healthy: successfully committed proposal: took = {one.Took}"
                : $"{one.Endpoint} is unhealthy: failed to commit proposal: {one.Error}");
        }
    }

    public override void Status(IReadOnlyList<(string Endpoint, StatusResponse Status)> endpoints)
        => Out.Write(CtlRows.Of(endpoints, Version).Lines());

    public override void HashKv(IReadOnlyList<(string Endpoint, HashKVResponse Hash)> endpoints)
        => Out.Write(CtlRows.Of(endpoints, Version).Lines());

    public override void Snapshot(IReadOnlyList<UtlField> fields) => Out.Write(UtlOutput.Format("simple", fields));

    private static string Lease(long id) => id.ToString("x16", CultureInfo.InvariantCulture);

    private static string Id(ulong id) => CtlRows.Hex(id).PadLeft(16);

    private string Sentence(IMessage reply, string[] details) => reply switch
    {
        LeaseGrantResponse grant => $"lease {Lease(grant.ID)} granted with TTL({grant.TTL}s)",
        LeaseRevokeResponse => $"lease {details[0]} revoked",
        LeaseKeepAliveResponse keepAlive => $"lease {Lease(keepAlive.ID)} keepalived with TTL({keepAlive.TTL})",
        MemberAddResponse added =>
            $"Member {Id(added.Member.ID)} added{(added.Member.IsLearner && Version.Minor >= 6 ? " as learner " : " ")}to cluster {Id(added.Header.ClusterId)}",
        MemberRemoveResponse removed => $"Member {details[0].PadLeft(16)} removed from cluster {Id(removed.Header.ClusterId)}",
        MemberUpdateResponse updated => $"Member {details[0].PadLeft(16)} updated in cluster {Id(updated.Header.ClusterId)}",
        MemberPromoteResponse promoted => $"Member {details[0].PadLeft(16)} promoted in cluster {Id(promoted.Header.ClusterId)}",
        MoveLeaderResponse => $"Leadership transferred from {details[0]} to {details[1]}",
        DowngradeResponse downgrade => $"Downgrade {details[0]} success, cluster version {downgrade.Version}",
        AuthStatusResponse status => $"Authentication Status: {CtlRows.Bool(status.Enabled)}\nAuthRevision: {status.AuthRevision}",
        AuthUserAddResponse => $"User {details[0]} created",
        AuthUserDeleteResponse => $"User {details[0]} deleted",
        AuthUserChangePasswordResponse => "Password updated",
        AuthUserGrantRoleResponse => $"Role {details[1]} is granted to user {details[0]}",
        AuthUserRevokeRoleResponse => $"Role {details[1]} is revoked from user {details[0]}",
        AuthRoleAddResponse => $"Role {details[0]} created",
        AuthRoleDeleteResponse => $"Role {details[0]} deleted",
        AuthRoleGrantPermissionResponse => $"Role {details[0]} updated",
        AuthRoleRevokePermissionResponse => RoleText.Revoked(details[0], details[1], details[2]),
        _ => throw Unsupported(),
    };

    private void Kv(IMessage reply)
    {
        switch (reply)
        {
            case RangeResponse range:
                range.Kvs.ToList().ForEach(Pair);
                break;
            case PutResponse put:
                Line("OK");
                Pair(put.PrevKv);
                break;
            case DeleteRangeResponse deleted:
                Line(CtlRows.Number(deleted.Deleted));
                deleted.PrevKvs.ToList().ForEach(Pair);
                break;
            case WatchResponse watch:
                foreach (var happened in watch.Events)
                {
                    Line(FieldsPrinter.NameOf(happened.Type));
                    Pair(happened.PrevKv);
                    Pair(happened.Kv);
                }

                break;
            case TxnResponse txn:
                Line(txn.Succeeded ? "SUCCESS" : "FAILURE");
                foreach (var response in txn.Responses)
                {
                    Line("");
                    Kv(FieldsPrinter.ResponseOf(response));
                }

                break;
            default:
                break;
        }
    }

    private void Pair(KeyValue? kv)
    {
        if (kv == null)
        {
            return;
        }

        if (!IsValueOnly)
        {
            Bytes(kv.Key);
        }

        Bytes(kv.Value);
    }

    private void Bytes(ByteString bytes)
    {
        if (!IsHex)
        {
            Out.WriteLine(bytes);
            return;
        }

        var text = new StringBuilder(bytes.Length * 4);
        foreach (byte one in bytes)
        {
            text.Append(CultureInfo.InvariantCulture, $"\\x{one:x2}");
        }

        Line(text.ToString());
    }

    private void TimeToLive(LeaseTimeToLiveResponse reply, bool withKeys)
    {
        string lease = Lease(reply.ID);
        if (reply.GrantedTTL == 0 && reply.TTL == -1)
        {
            Line($"lease {lease} already expired");
            return;
        }

        string keys = withKeys ? $", attached keys([{string.Join(' ', reply.Keys.Select(static key => LosslessUtf8.Decode(key.Span)))}])" : "";
        Line($"lease {lease} granted with TTL({reply.GrantedTTL}s), remaining({reply.TTL}s){keys}");
    }

    private void Line(string text) => Out.WriteLine(text);
}
