using System.Text.Json;

namespace ActorEtcd.Specs.Mutation;

/// <summary>A list that is kept in a file, because a mutant or the user can end the process at any time.</summary>
internal sealed class Journal<T>(string path)
{
    // What follows the last line break is an interrupted write.
    public List<T> Items { get; private set; } = File.Exists(path)
        ? [.. File.ReadAllText(path).Split('\n').SkipLast(1).Select(line => JsonSerializer.Deserialize<T>(line)!)]
        : [];

    public void Add(T item)
    {
        Items.Add(item);
        File.AppendAllLines(path, [JsonSerializer.Serialize(item)]);
    }

    public void Replace(IEnumerable<T> items)
    {
        Items = [.. items];
        File.WriteAllLines(path + ".new", Items.Select(item => JsonSerializer.Serialize(item)));
        File.Move(path + ".new", path, overwrite: true);
    }
}
