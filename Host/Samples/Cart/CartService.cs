using ActorEtcd.Client;

namespace ActorEtcd.Samples.Cart;

/// <summary>One instance of the web service.</summary>
internal static class CartService
{
    public static WebApplication Build(WebApplicationBuilder builder, string name)
    {
        // Any free port will do, because the gateway finds it in the store.
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddEtcdServiceRegistration("cart");
        builder.Configuration.AddEtcd("config/", source => source.LoadTimeout = TimeSpan.FromMinutes(10));
        builder.Services.AddEtcdLeaderService<Stocktaking>("stocktaking", election => election.Value = name);

        var app = builder.Build();
        app.MapGet("/", () => $"{name}: the discount is {app.Configuration["Discount"] ?? "0"}%\n");
        app.MapPut("/discount/{percent:int}", async (int percent, IEtcd etcd) =>
        {
            await etcd.PutAsync("config/Discount", $"{percent}");
        });
        app.MapGet("/stocktaking", async (IEtcd etcd) => $"{await etcd.GetAsync(Stocktaking.Key)}\n");
        return app;
    }
}
