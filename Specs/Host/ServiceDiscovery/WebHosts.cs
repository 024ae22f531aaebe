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

    /// <summary>Starts YARP, which forwards every request to <c>http://cart</c> and retries none.</summary>
    public static async Task<WebApplication> ForwardAsync(this WebApplicationBuilder builder)
    {
        var destinations = new Dictionary<string, DestinationConfig> { ["any"] = new() { Address = "http://cart" } };
        builder.Services.AddSingleton<IProxyConfigProvider>(new InMemoryConfigProvider(
            [new() { RouteId = "all", ClusterId = "cart", Match = new() { Path = "/" } }],
            [new() { ClusterId = "cart", Destinations = destinations }]));
        var app = builder.Build();
        app.MapReverseProxy();
        await app.StartAsync();
        return app;
    }

    public static HttpClient Client(this WebApplication app, string name = "")
        => app.Services.GetRequiredService<IHttpClientFactory>().CreateClient(name);
}
