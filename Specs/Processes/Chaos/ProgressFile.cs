using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>A log in <c>.cache</c> for a spec of many runs, whose own output appears only when it has ended.</summary>
internal static class ProgressFile
{
    private static readonly Lock Writing = new();

    public static void Add(string name, string line)
    {
        lock (Writing)
        {
            string folder = Directory.CreateDirectory(Path.Combine(Repository.Root, ".cache")).FullName;
            File.AppendAllLines(Path.Combine(folder, $"{name}.log"), [line]);
        }
    }
}
