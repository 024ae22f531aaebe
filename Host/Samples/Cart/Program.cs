// With --instance this is one instance of the service. Without, it is the gateway, which launches three of them.
// See docs/embedding/applications.md.
using ActorEtcd.Samples.Cart;

var options = new ConfigurationBuilder().AddCommandLine(args).Build();
var layout = new Layout(options.GetValue("port", 23800), options["data"] ?? "cart.etcd");
var builder = WebApplication.CreateSlimBuilder();
builder.Logging.AddSimpleConsole(console => console.SingleLine = true)
    .SetMinimumLevel(LogLevel.Error)
    .AddFilter("ActorEtcd", LogLevel.Information);
if (options.GetValue<int?>("instance") is { } instance)
{
    Launcher.ExitWithLauncher();
    CartService.Build(builder, layout, instance).Run();
}
else
{
    Launcher.Start(layout);
    Gateway.Build(builder, layout).Run();
}
