#:package ActorEtcd.Client@0.0.0-spec
#:property PublishAot=false

// Uses the client without a host, and leaves the setting that the service expects.
using ActorEtcd.Client;

var endpoints = args[0];

await using var etcd = new RemoteEtcd(endpoints);
await etcd.PutAsync("config/Greeting", "hello");

using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
var changes = etcd.WatchAsync("visits", cancellationToken: timeout.Token);
Check(await etcd.UpdateAsync<int>("visits", static count => count + 1) == 1, "an update");
Check((await changes.FirstAsync()).Value.ToString() == "1", "a watch");

await using (var held = await etcd.LockAsync("report"))
{
    Check(await etcd.TryLockAsync("report") is null, "a second holder");
    var fenced = await etcd.Transaction().IfExists(held.Key)
        .ThenDelete("visits").ThenGet("config/Greeting").CommitAsync();
    Check(fenced.Entries.Single() == "hello", "a transaction");
}

await using (var lease = await etcd.GrantLeaseAsync(TimeSpan.FromMinutes(1)))
{
    await etcd.PutAsync("leased/a", "1", lease.Id);
    Check(await etcd.ScanAsync(EtcdRange.Prefix("leased/")).CountAsync() == 1, "a scan");
}

Check(await etcd.GetAsync("leased/a") is null, "a revoked lease");
Check(await etcd.SaveSnapshotAsync("snapshot.db") > 0, "a snapshot");

static void Check(bool holds, string what)
{
    if (!holds)
    {
        throw new InvalidOperationException($"{what} has the wrong result");
    }
}
