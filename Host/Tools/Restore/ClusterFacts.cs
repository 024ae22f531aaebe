using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>What a running cluster cheaply reveals of the state that its hash does not cover.</summary>
/// <param name="Index">A log index that it had applied before. Each fact was true at that entry or a later one.</param>
/// <param name="Unknown">What is not among the facts.</param>
internal sealed record ClusterFacts(long Index, IReadOnlyList<ClusterFacts.Fact> Known, IReadOnlyList<string> Unknown)
{
    public static async Task<ClusterFacts> ReadAsync(ClusterClient client, TimeSpan timeout, RestoreProgress progress)
    {
        var status = await CallAsync(EtcdMethods.Status, new StatusRequest());
        List<Fact> known = [];
        List<string> unknown = [];
        await AddAsync("users and roles", async () =>
        {
            if (!AuthStatusSupport.IsInCluster(status.Version) && !await IsActorEtcdAsync())
            {
                throw new ClientRpcException(StatusCode.FailedPrecondition, "it may have a member of etcd 3.4, which the request would stop");
            }

            var auth = await CallAsync(AdminMethods.AuthStatus, new AuthStatusRequest());
            return state => state.Auth.Revision == auth.AuthRevision && state.Auth.IsEnabled == auth.Enabled;
        });
        await AddAsync("lease ids", async () =>
        {
            var ids = (await CallAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest())).Leases.Select(static lease => new LeaseId(lease.ID)).ToArray();
            return state => state.Leases.Count == ids.Length && ids.All(state.Exists);
        });
        await AddAsync("alarms", async () =>
        {
            var alarms = (await CallAsync(EtcdMethods.Alarm, new AlarmRequest())).Alarms;
            return state => state.Alarms.SetEquals(alarms.Select(static alarm => new Messages.AlarmMember(new MemberId(alarm.MemberID), (Messages.AlarmType)alarm.Alarm)));
        });
        return new ClusterFacts((long)status.RaftAppliedIndex, known, [.. unknown, "lease TTLs", "v2 keys and users"]);

        Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request)
            where TRequest : IMessage<TRequest> => client.CallAsync(method, request, timeout, isRead: true);

        async Task<bool> IsActorEtcdAsync()
        {
            try
            {
                return (await CallAsync(StandbyMethods.Status, new StandbyStatusRequest())).Phase.Length > 0;
            }
            catch (ClientRpcException refusal)
            {
                return AuthStatusSupport.IsOfActorEtcd(refusal.Detail);
            }
        }

        async Task AddAsync(string name, Func<Task<Func<Applier, bool>>> read)
        {
            try
            {
                known.Add(new Fact(name, await read()));
            }
            catch (ClientRpcException failure)
            {
                // A member without a quorum still has a hash.
                progress.Warn($"{name} are not compared with the cluster's: {failure.Message}");
                unknown.Add(name);
            }
        }
    }

    internal sealed record Fact(string Name, Func<Applier, bool> HoldsIn);
}
