using System.Runtime.ExceptionServices;
using ActorEtcd.Client;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Auth;
using ActorEtcd.Host.Server.Api.Grpc;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Messages;
using Google.Protobuf;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>etcd's <c>Lease</c> service.</summary>
internal sealed class LeaseService(EtcdNode node, ResponseHeaders headers, ServingGuard guard, LeaseLapses lapses)
{
    private const string Name = "etcdserverpb.Lease";
    private const int PipelinedRenewalsMax = 1000;

    /// <summary>An estimate of what a waiting renewal holds: its task, its message and the response's header.</summary>
    private const int RenewalBytes = 512;

    public void Register(GrpcMethodTable table) => table
        .Unary(Rpcs.LeaseGrant, Protos.Etcdserverpb.LeaseGrantRequest.Parser, GrantAsync)
        .Unary(Rpcs.LeaseRevoke, Protos.Etcdserverpb.LeaseRevokeRequest.Parser, RevokeAsync)
        .BidiStream(Rpcs.LeaseKeepAlive, LeaseKeepAliveRequest.Parser, KeepAliveAsync)
        .Unary(Rpcs.LeaseTimeToLive, LeaseTimeToLiveRequest.Parser, TimeToLiveAsync)
        .Unary(Rpcs.LeaseLeases, LeaseLeasesRequest.Parser, LeasesAsync)
        .Quick(Name);

    private async ValueTask<LeaseGrantResponse> GrantAsync(Protos.Etcdserverpb.LeaseGrantRequest request, GrpcCall call)
    {
        var grant = new Messages.LeaseGrantRequest(new LeaseId(request.ID), request.TTL);
        var result = (LeaseGrantResult)await call.WithinDeadline(node.LeaseGrantAsync(grant, CallCredentials.Of(call)));
        return new LeaseGrantResponse
        {
            Header = headers.Message(result.Revision),
            ID = result.Id.Value,
            TTL = result.TtlSeconds,
        };
    }

    private async ValueTask<LeaseRevokeResponse> RevokeAsync(Protos.Etcdserverpb.LeaseRevokeRequest request, GrpcCall call)
    {
        var result = await call.WithinDeadline(node.LeaseRevokeAsync(new LeaseId(request.ID), CallCredentials.Of(call)));
        return new LeaseRevokeResponse { Header = headers.Message(result.Revision) };
    }

    // Clients renew all their leases on one stream, and a renewal may wait for a quorum. So renewals overlap, as far as the client's
    // budget allows; responses stay in order.
    private async ValueTask KeepAliveAsync(GrpcRequestStream<LeaseKeepAliveRequest> requests, GrpcCall call)
    {
        var credentials = CallCredentials.Of(call);
        var responded = Task.FromResult<Exception?>(null);
        using var holder = LeaseLapses.Holder.Of(call);
        call.EndRequestsWhenClientLeaves();
        try
        {
            for (long count = 1; await requests.MoveNextAsync(); count++)
            {
                var overlaps = !responded.IsCompleted && count % PipelinedRenewalsMax != 0
                    && call.Account?.TryAdd(ClientResource.BufferedBytes, RenewalBytes) != false;
                if (!overlaps && await responded is not null)
                {
                    break;
                }

                var id = new LeaseId(requests.Current.ID);
                responded = RenewAsync(id, credentials, responded, overlaps ? call.Account : null, call, holder);
            }
        }
        finally
        {
            if (await responded is { } failure)
            {
                ExceptionDispatchInfo.Throw(failure);
            }
        }
    }

    // Returns the stream's first failure. Thrown through each waiting renewal, its stack trace would take quadratic memory.
    private async Task<Exception?> RenewAsync(
        LeaseId id,
        ActorEtcd.Auth.Credentials credentials,
        Task<Exception?> previous,
        ClientAccount? charged,
        GrpcCall call,
        LeaseLapses.Holder holder)
    {
        try
        {
            // The header has the revision before the renewal, so that it is not ahead of the lease's state.
            var header = headers.Message();
            var renewal = node.LeaseRenewAsync(id, ForRenewal(credentials, call));
            if (await previous is { } earlier)
            {
                return earlier;
            }

            var renewed = renewal.IsCompleted
                ? await renewal
                : await guard.AwaitRenewalAsync(renewal.AsTask().Observed(), call);
            var ttl = Math.Max(0, renewed.RemainingSeconds);
            if (ttl == 0)
            {
                call.Witness?.Failed(call, EtcdErrors.LeaseNotFound);
            }
            else
            {
                lapses.Renewed(id, ttl, holder);
                call.Account?.Link.Renewed(TimeSpan.FromSeconds(ttl));
            }

            await call.RespondAndFlushAsync(new LeaseKeepAliveResponse { Header = header, ID = id.Value, TTL = ttl });
            return null;
        }
        catch (Exception failure)
        {
            if (await previous is { } earlier)
            {
                return earlier;
            }

            if (failure is EtcdException refusal)
            {
                call.Cancel(EtcdErrors.Of(refusal.Error));
            }

            return failure;
        }
        finally
        {
            charged?.Add(ClientResource.BufferedBytes, -RenewalBytes);
        }
    }

    // A member forgets a simple token when it restarts, and while the client uses other members.
    private ActorEtcd.Auth.Credentials ForRenewal(ActorEtcd.Auth.Credentials credentials, GrpcCall call)
    {
        if (call.JsonClientKey is not { } key || credentials.Token is not { } token)
        {
            return credentials;
        }

        var auth = node.Auth;
        var isForgotten = node.Settings.AuthTokens is SimpleTokens tokens && tokens.Find(token, auth.Revision) is null;
        return isForgotten && BoundTokens.UserOf(token, key, auth) is { } user
            ? credentials with { Token = null, CommonName = user }
            : credentials;
    }

    private async ValueTask<LeaseTimeToLiveResponse> TimeToLiveAsync(LeaseTimeToLiveRequest request, GrpcCall call)
    {
        var id = new LeaseId(request.ID);
        var credentials = CallCredentials.Of(call);
        var query = () => call.WithinDeadline(node.LeaseTimeToLiveAsync(id, request.Keys, credentials));
        var (ttl, keys) = await (request.Keys ? node.ListInTurnAsync(credentials, call, query) : query());
        var response = new LeaseTimeToLiveResponse
        {
            ID = request.ID,
            TTL = ttl.RemainingSeconds,
            GrantedTTL = ttl.GrantedSeconds,
        };
        foreach (var key in keys)
        {
            response.Keys.Add(UnsafeByteOperations.UnsafeWrap(key.Memory));
        }

        response.Header = headers.Message();
        return response;
    }

    private async ValueTask<LeaseLeasesResponse> LeasesAsync(LeaseLeasesRequest request, GrpcCall call)
    {
        var response = new LeaseLeasesResponse();
        var credentials = CallCredentials.Of(call);
        foreach (var id in await node.ListInTurnAsync(credentials, call, () => node.LeasesAsync(credentials)))
        {
            response.Leases.Add(new LeaseStatus { ID = id.Value });
        }

        response.Header = headers.Message();
        return response;
    }
}
