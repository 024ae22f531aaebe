using System.Diagnostics;
using System.Globalization;
using System.Net;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.V2;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Host.Server.Observability.Audit;
using ActorEtcd.V2;
using Microsoft.AspNetCore.Http;

namespace ActorEtcd.Host.Server.Api.Access;

/// <summary>Enforces what each HTTP route of a member requires, before its body is read, and records the call.</summary>
internal sealed class HttpGuard(MemberGate gate, HttpLogin login, V2Access v2, AuditTrail trail) : IHttpGuard
{
    /// <summary>The largest body of a change of v2 users or of the membership.</summary>
    public const long AdministrationBytesMax = 1024 * 1024;

    // A delegated call is checked and recorded as the RPC that it becomes.
    public HttpHandler Wrap(Route route, HttpHandler handler)
        => route.Requires is Requirement.Delegated or Requirement.Nothing
            ? call => CheckAndServeAsync(route, handler, call)
            : call => RecordAsync(route, handler, call);

    private static bool IsRead(HttpCall call) => call.Method is "GET" or "HEAD";

    private static ValueTask RefuseAsync(Requirement requirement, HttpCall call) => requirement switch
    {
        Requirement.V2Permission => V2Responses.NoKeyAccessAsync(call),
        Requirement.Root => call.ErrorAsync(StatusCodes.Status401Unauthorized, "this path requires root: send its name and password, its token or its certificate"),
        _ => V2Responses.NoAccessAsync(call),
    };

    // In the format and with the status that the route's own handler reports a missing quorum in.
    private static ValueTask FailAsync(Requirement requirement, HttpCall call, string message) => requirement switch
    {
        Requirement.V2Permission => V2Responses.ErrorAsync(call, new V2Error(V2ErrorCode.RaftInternal, message, 0)),
        Requirement.V2Root or Requirement.V2Membership => V2Responses.MessageAsync(call, StatusCodes.Status500InternalServerError, "Internal Server Error"),
        _ => call.ErrorAsync(StatusCodes.Status503ServiceUnavailable, message),
    };

    private async ValueTask CheckAndServeAsync(Route route, HttpHandler handler, HttpCall call)
    {
        var check = call.UsersCheck = IsRead(call) ? null : gate.BeginCheck(route);
        try
        {
            await CheckAndServeAsync(route, handler, call, skipsBarrier: check is not null);
        }
        catch (EtcdException) when (check?.TryWithdraw() == true)
        {
            call.UsersCheck = null;
            call.Audit?.Outcome = AuditOutcome.Failed;
            await CheckAndServeAsync(route, handler, call, skipsBarrier: check.IsUnconfirmed);
        }
    }

    private async ValueTask CheckAndServeAsync(Route route, HttpHandler handler, HttpCall call, bool skipsBarrier)
    {
        var requirement = IsRead(call) ? route.ReadRequires ?? route.Requires : route.Requires;
        try
        {
            if (!await TakesBodyAsync(route, requirement, call)
                || !await AdmitsAsync(route, requirement, call, skipsBarrier))
            {
                await RefuseAsync(requirement, call);
                return;
            }
        }
        catch (EtcdException failure)
        {
            await FailAsync(requirement, call, EtcdErrors.Of(failure.Error).Message);
            return;
        }

        call.Audit?.Outcome = AuditOutcome.Unknown;
        await handler(call);
    }

    private async ValueTask<bool> AdmitsAsync(Route route, Requirement requirement, HttpCall call, bool skipsBarrier)
    {
        await gate.EnterAsync(route, IsRead(call), call, skipsBarrier);
        return await IsAllowedAsync(requirement, call);
    }

    // A client can hold back the end of its body until it has lost the permission, so the check that counts follows
    // the body. This one only keeps strangers' bodies out of memory, and needs current users only to refuse.
    private async ValueTask<bool> TakesBodyAsync(Route route, Requirement requirement, HttpCall call)
    {
        if (IsRead(call) || !route.NeedsCurrentUsers)
        {
            return true;
        }

        var isKnown = gate.MayCheckEarly && await AdmitsAsync(route, requirement, call, skipsBarrier: true);
        if (!isKnown && !await AdmitsAsync(route, requirement, call, skipsBarrier: false))
        {
            return false;
        }

        var isOfKeys = requirement == Requirement.V2Permission;
        await call.ReadBodyAsync(isOfKeys ? V2Form.BodyBytesMax : AdministrationBytesMax);
        return true;
    }

    private ValueTask<bool> IsAllowedAsync(Requirement requirement, HttpCall call) => requirement switch
    {
        Requirement.Nothing or Requirement.Delegated or Requirement.Viewer => new(true),
        Requirement.Root => login.IsRootAsync(call),
        Requirement.V2Permission => v2.MayUseAnyKeyAsync(call),
        Requirement.V2Root => v2.IsRootAsync(call),
        Requirement.V2Membership => v2.MayChangeMembersAsync(call),
        _ => throw new UnreachableException($"an HTTP route of a client listener cannot require {requirement}"),
    };

    private async ValueTask RecordAsync(Route route, HttpHandler handler, HttpCall call)
    {
        var address = call.Connection is { RemoteIpAddress: { } remote } connection ? new IPEndPoint(remote, connection.RemotePort) : null;
        var record = call.Audit = new AuditRecord($"{call.Method} {call.Path}", address) { Outcome = AuditOutcome.Failed };
        try
        {
            await CheckAndServeAsync(route, handler, call);
            record.Details.Add(("status", call.Status));
            record.Outcome = call.Status switch
            {
                < StatusCodes.Status400BadRequest => AuditOutcome.Ok,
                StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden => AuditOutcome.Refused,
                < StatusCodes.Status500InternalServerError => AuditOutcome.Failed,
                _ => record.Outcome,
            };
        }
        finally
        {
            if (record.Outcome == AuditOutcome.Ok && long.TryParse(call.ResponseHeaders["X-Etcd-Index"], CultureInfo.InvariantCulture, out var index))
            {
                record.Revision = index;
            }

            trail.Add(record, IsRead(call) ? Auditing.Refusals : route.Auditing);
        }
    }
}
