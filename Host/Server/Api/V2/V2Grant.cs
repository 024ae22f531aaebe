using ActorEtcd.Auth;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.V2;

namespace ActorEtcd.Host.Server.Api.V2;

/// <summary>A request's permission for its key. It is checked again whenever the users have changed.</summary>
internal sealed class V2Grant(V2Access access, HttpCall call, V2KeyRequest request)
{
    private (AuthState? V3, V2Node? V2) _checked;
    private bool _holds = true;

    public async ValueTask<bool> HoldsAsync()
    {
        while (_holds && access.Users is var users && !(ReferenceEquals(users.V3, _checked.V3) && ReferenceEquals(users.V2, _checked.V2)))
        {
            _holds = await access.MayUseKeyAsync(call, request.Key, access.ReachesSubtree(request.Request));
            _checked = users;
        }

        return _holds;
    }
}
