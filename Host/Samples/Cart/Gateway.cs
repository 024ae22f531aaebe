using ActorEtcd.Client;
using Yarp.ReverseProxy.Configuration;

namespace ActorEtcd.Samples.Cart;

/// <summary>Forwards every request to <c>http://cart</c>.</summary>
internal static class Gateway
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        var route = new RouteConfig { RouteId = "all", ClusterId = "cart", Match = new() { Path = "{**path}" } };
        var cart = new Dictionary<string, DestinationConfig> { ["cart"] = new() { Address = "http://cart" } };
        builder.Services.AddEtcdServiceDiscovery();
        builder.Services.AddReverseProxy()
            .LoadFromMemory([route], [new ClusterConfig { ClusterId = "cart", Destinations = cart }])
            .AddServiceDiscoveryDestinationResolver();

        var app = builder.Build();
        app.MapReverseProxy(proxy => proxy.Use(TryEachInstanceAsync));
        app.Lifetime.ApplicationStarted.Register(() => Console.WriteLine($"gateway: try curl {app.Urls.First()}"));
        return app;
    }

    // A killed instance stays registered until its lease expires. All requests of this service are safe to repeat.
    private static async Task TryEachInstanceAsync(HttpContext context, RequestDelegate forward)
    {
        var proxy = context.GetReverseProxyFeature();
        context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        foreach (var instance in proxy.AvailableDestinations.Shuffle())
        {
            context.Response.Clear();
            proxy.AvailableDestinations = instance;
            await forward(context);
            if (context.Response.HasStarted || context.Response.StatusCode != StatusCodes.Status502BadGateway)
            {
                return;
            }
        }
    }
}
