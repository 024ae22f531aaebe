using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>How a request's handler reaches the budgets and deadlines of its connection.</summary>
internal static class RequestFeatures
{
    /// <summary>Exempts a stream of requests from the deadline between its messages.</summary>
    public static void AllowIdleRequestBody(this IFeatureCollection request)
    {
        if (request.Get<IHttpMinRequestBodyDataRateFeature>() is { } deadline)
        {
            deadline.MinDataRate = null;
        }
    }
}
