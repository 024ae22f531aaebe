using ActorEtcd.Client;

namespace ActorEtcd.Specs.Benchmarks.Clients;

internal sealed class Ours(string endpoint) : IContender
{
    public RemoteEtcd Etcd { get; } = new(endpoint);

    public Task PutAsync(string key, string value) => Etcd.PutAsync(key, value);

    public Task GetAsync(string key) => Etcd.GetAsync(key);

    public async Task<int> GetPrefixAsync(string prefix) => (await Etcd.GetPrefixAsync(prefix)).Length;

    public async Task ContendAsync(string name, int turns, bool isFenced)
    {
        for (var turn = 0; turn < turns; turn++)
        {
            await using var held = await Etcd.LockAsync(name);
        }
    }

    public void Dispose() => Etcd.Dispose();
}
