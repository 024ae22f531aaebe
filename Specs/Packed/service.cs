#:sdk Microsoft.NET.Sdk.Web
#:package ActorEtcd.Client@0.0.0-spec

// A service with the client's health check, configuration, locks, JSON and a leader's job, for Native AOT.
using System.Text.Json.Serialization;
using ActorEtcd.Client;

var builder = WebApplication.CreateSlimBuilder(args);
builder.AddEtcdClient("etcd");
builder.AddEtcdConfiguration("config/");
builder.Services.AddEtcdLeaderService<Stocktaking>("stocktaking");
builder.Services.ConfigureHttpJsonOptions(static http => http.SerializerOptions.TypeInfoResolver = Json.Default);

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapGet("/greeting", static (IConfiguration settings) => settings["Greeting"] ?? "");
app.MapPut("/greeting/{text}", static async (IEtcd etcd, string text) =>
{
    await etcd.PutAsync("config/Greeting", text);
});
app.MapGet("/leader", static async (IEtcd etcd) => (string?)await etcd.GetAsync("last-job") ?? "");
app.MapGet("/visit", static async Task<Visits> (IEtcd etcd) =>
{
    await using var held = await etcd.LockAsync("visit");
    return await etcd.UpdateAsync<Visits>("visits", static old => new((old?.Count ?? 0) + 1), Json.Default.Options);
});
app.Run();

internal sealed record Visits(int Count);

internal sealed class Stocktaking(IEtcd etcd) : IEtcdLeaderWorker
{
    public Task RunAsync(IEtcdHeldKey term, CancellationToken stop)
        => etcd.Transaction().IfExists(term.Key).ThenPut("last-job", "stocktaking").CommitAsync(stop);
}

[JsonSerializable(typeof(Visits))]
internal sealed partial class Json : JsonSerializerContext;
