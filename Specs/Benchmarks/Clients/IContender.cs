namespace ActorEtcd.Specs.Benchmarks.Clients;

/// <summary>A client library, used as its own manual suggests.</summary>
internal interface IContender : IDisposable
{
    Task PutAsync(string key, string value);

    Task GetAsync(string key);

    /// <returns>The number of keys.</returns>
    Task<int> GetPrefixAsync(string prefix);

    /// <summary>Takes and releases a lock this many times.</summary>
    /// <param name="isFenced">Whether each turn needs its fencing revision, and a lease that ends with it.</param>
    Task ContendAsync(string name, int turns, bool isFenced);
}
