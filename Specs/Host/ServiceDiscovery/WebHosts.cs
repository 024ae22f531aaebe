using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Configuration;

namespace ActorEtcd.Specs.Host.ServiceDiscovery;

/// <summary>Web applications on a free port of loopback.</summary>
internal static class WebHosts
{
    public static WebApplicationBuilder NewBuilder()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().ConfigureHttpClientDefaults(
            static http => http.UseSocketsHttpHandler(static (handler, _) => handler.UseProxy = false));
        return builder;
    }

    /// <summary>Starts a service that responds to every request with the text.</summary>
    public static async Task<WebApplication> ServeAsync(this WebApplicationBuilder builder, string text)
    {
        var app = builder.Build();
        app.Run(context => context.Response.WriteAsync(text));
        await app.StartAsync();
        return app;
    }

    /// <summary>Starts YARP, which forwards requests for its root to <c>http://cart</c> and retries none.</summary>
    public static async Task<WebApplication> ForwardAsync(this WebApplicationBuilder builder)
    {
        builder.Route("/", "http://cart");
        var app = builder.Build();
        app.MapReverseProxy();
        await app.StartAsync();
        return app;
    }

    public static void Route(this WebApplicationBuilder builder, string path, string address)
    {
        var destinations = new Dictionary<string, DestinationConfig> { ["any"] = new() { Address = address } };
        builder.Services.AddSingleton<IProxyConfigProvider>(new InMemoryConfigProvider(
            [new() { RouteId = path, ClusterId = path, Match = new() { Path = path } }],
            [new() { ClusterId = path, Destinations = destinations }]));
    }

    public static HttpClient Client(this WebApplication app, string name = "")
        => app.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
}
