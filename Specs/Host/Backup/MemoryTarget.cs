using System.Collections.Concurrent;
using ActorEtcd.Host.Backup.Targets;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>A bucket in memory that fails on demand, and records what was asked of it.</summary>
internal sealed class MemoryTarget : IBackupTarget
{
    private readonly ConcurrentDictionary<string, long> _steps = new();

    /// <summary>Counts the steps of the uploaders.</summary>
    public long Step { get; set; }

    public ConcurrentDictionary<string, byte[]> Objects { get; } = new();

    public ConcurrentQueue<(string Verb, string Name)> Requests { get; } = new();

    /// <summary>The names that were stored again with other content.</summary>
    public ConcurrentQueue<string> Overwritten { get; } = new();

    /// <summary>Runs before each request takes effect. It may throw or wait.</summary>
    public Func<string, string, Task>? Before { get; set; }

    /// <summary>Runs after a put or a delete has taken effect. It may throw, as when a response is lost.</summary>
    public Action<string, string>? After { get; set; }

    /// <summary>Turns the name and the content of a put into what is stored.</summary>
    public Func<string, byte[], byte[]>? Rewrite { get; set; }

    /// <summary>The names of the objects in cold storage.</summary>
    public ConcurrentDictionary<string, bool> Cold { get; } = new();

    public bool IsDown { get; set; }

    public string Location => "s3://memory";

    public bool IsLocal { get; init; }

    public static BackupException Failure() => new("s3://memory: connection refused");

    public string[] Names(string containing) => [.. Objects.Keys.Where(name => name.Contains(containing, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    /// <summary>By step, and then by name, because the uploads of one step are concurrent.</summary>
    public string[] NamesInUploadOrder(string containing) => [.. Names(containing).OrderBy(_steps.GetValueOrDefault)];

    public int Count(string verb, string containing = "") => Requests.Count(request => request.Verb == verb && request.Name.Contains(containing, StringComparison.Ordinal));

    public void Remove(string name) => Objects.TryRemove(name, out _);

    public void FlipBit(string name) => Objects[name][Objects[name].Length / 2] ^= 1;

    public async Task PutAsync(string name, byte[] content, CancellationToken cancellation)
    {
        await BeginAsync("PUT", name);
        content = Rewrite?.Invoke(name, content) ?? content;
        if (Objects.TryGetValue(name, out var stored) && !stored.AsSpan().SequenceEqual(content))
        {
            Overwritten.Enqueue(name);
        }

        _steps.TryAdd(name, Step);
        Objects[name] = [.. content];
        Cold.TryRemove(name, out _);
        After?.Invoke("PUT", name);
    }

    public async Task<byte[]?> GetAsync(string name, CancellationToken cancellation)
    {
        await BeginAsync("GET", name);
        return !Objects.TryGetValue(name, out var content) ? null : Cold.ContainsKey(name) ? throw new ColdObjectException(name) : [.. content];
    }

    public async Task<bool> ExistsAsync(string name, CancellationToken cancellation)
    {
        await BeginAsync("HEAD", name);
        return Objects.ContainsKey(name);
    }

    public async Task<IReadOnlyDictionary<string, ListedObject>> ListAsync(string directory, CancellationToken cancellation)
    {
        await BeginAsync("LIST", directory);
        SortedDictionary<string, ListedObject> listed = new(StringComparer.Ordinal);
        foreach (var (name, content) in Objects.Where(pair => pair.Key.StartsWith(directory, StringComparison.Ordinal)))
        {
            var slash = name.IndexOf('/', directory.Length);
            listed[name[directory.Length..(slash < 0 ? name.Length : slash + 1)]] = slash < 0 ? new(content.Length, Cold.ContainsKey(name)) : default;
        }

        return listed;
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await BeginAsync("DELETE", name);
        Remove(name);
        After?.Invoke("DELETE", name);
    }

    public void Dispose()
    {
    }

    private Task BeginAsync(string verb, string name)
    {
        Requests.Enqueue((verb, name));
        return IsDown ? throw Failure() : Before?.Invoke(verb, name) ?? Task.CompletedTask;
    }
}
