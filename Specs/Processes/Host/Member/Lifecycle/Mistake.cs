using ActorEtcd.Persistence.Journal;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>One thing that an operator or a script may do to a data directory.</summary>
internal sealed record Mistake(string Name, Func<DirectoryImage, DirectoryImage> Apply)
{
    private static readonly string[] Folders = ["wal/", "snap/", "segments/"];

    public static Mistake Delete(string prefix) => new($"delete {prefix}", image => image.Without(prefix));

    /// <summary>Every deletion, truncation and swap, within the directory and with the named other directories.</summary>
    public static Mistake[] AllOf(DirectoryImage own, IReadOnlyDictionary<string, DirectoryImage> others) =>
    [
        .. own.DataFiles.Concat(Folders).Select(Delete),
        .. from name in own.DataFiles
           from length in CutsOf(name, own.Files[name]).Distinct()
           select new Mistake($"truncate {name} to {length}", image => image.With(name, own.Files[name][..length])),
        .. from one in own.DataFiles
           from other in own.DataFiles
           where string.CompareOrdinal(one, other) < 0 && Path.GetDirectoryName(one) == Path.GetDirectoryName(other)
           select new Mistake($"swap {one} and {other}", image => image.With(one, own.Files[other]).With(other, own.Files[one])),
        .. from source in others
           from name in source.Value.DataFiles.Concat(Folders)
           select new Mistake($"take {name} from {source.Key}", image => image.Take(name, source.Value)),
        .. from source in others
           from theirs in source.Value.Below("snap/")
           from ours in own.Below("snap/")
           select new Mistake($"overwrite {ours.Key} with the checkpoint of {source.Key}", image => image.With(ours.Key, theirs.Value)),
    ];

    private static int[] CutsOf(string name, byte[] content)
    {
        if (!name.EndsWith(WalSegment.Extension, StringComparison.Ordinal))
        {
            return [0, content.Length / 2, Math.Max(0, content.Length - 1)];
        }

        List<int> frames = [WalSegmentHeader.Size];
        while (WalFrame.IsIntact(content.AsSpan(frames[^1]), out int size))
        {
            frames.Add(frames[^1] + size);
        }

        return [0, frames[0], frames[frames.Count / 2], frames[Math.Max(0, frames.Count - 2)], frames[^1] - 9];
    }
}
