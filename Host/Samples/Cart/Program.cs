// With --instance this is one instance of the service. Without, it is the gateway, which launches three of them.
// See docs/embedding/sample.md.
using ActorEtcd.Client;
using ActorEtcd.Samples.Cart;

var options = new ConfigurationBuilder().AddCommandLine(args).Build();
var layout = new Layout(options.GetValue("port", 23800), options["data"] ?? "cart.etcd");
var builder = WebApplication.CreateSlimBuilder();
builder.Logging.AddSimpleConsole(console => console.SingleLine = true)
    .SetMinimumLevel(LogLevel.Error)
    .AddFilter("ActorEtcd", LogLevel.Information);
var instance = options.GetValue<int?>("instance");
if (builder.Configuration.GetConnectionString("etcd") is not null)
{
    // Aspire runs the store and the instances.
    builder.AddEtcdClient("etcd");
}
else if (instance is { } member)
{
    Launcher.ExitWithLauncher();
    builder.Services.AddEtcd(etcd =>
    {
        etcd.Name = Layout.NameOf(member);
        etcd.DataDirectory = Path.Combine(layout.Data, Layout.NameOf(member));
        etcd.InitialCluster = layout.Cluster;
        etcd.ClientUrls = layout.ClientUrlOf(member);
    });
}
else
{
    Launcher.Start(layout);
    builder.WebHost.UseUrls(layout.GatewayUrl);
    builder.Services.AddEtcd(etcd => etcd.Endpoints = layout.Endpoints);
}

var app = instance is null ? Gateway.Build(builder) : CartService.Build(builder, Layout.NameOf(instance.Value));
app.Run();
