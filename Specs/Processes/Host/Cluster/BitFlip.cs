using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>A single flipped bit in a file of a stopped member.</summary>
internal sealed record BitFlip(string Kind, string File, long Offset, int Bit)
{
    /// <summary>The kinds of files to corrupt, with their name patterns.</summary>
    public static IReadOnlyList<(string Kind, string Directory, string Pattern)> Kinds { get; } =
    [
        ("log", "wal", "*.wal"),
        ("checkpoint", "snap", "*.snap"),
        ("segment", "segments", "*.seg"),
        ("members", "", "members"),
        ("metadata", "", "metadata.json"),
    ];

    /// <summary>Picks a position in the written part of a file of this kind; null if there is none.</summary>
    public static BitFlip? Choose(Random random, MemberProcess member, int kind)
    {
        var (name, directory, pattern) = Kinds[kind];
        string root = Path.Combine(member.Settings.DataDir, "member", directory);
        string[] files = [.. Directory.GetFiles(root, pattern).Order(StringComparer.Ordinal)];
        if (files.Length == 0)
        {
            return null;
        }

        string file = files[random.Next(files.Length)];
        byte[] content = System.IO.File.ReadAllBytes(file);
        int written = content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        return written == 0 ? null : new BitFlip(name, file, random.Next(written), random.Next(8));
    }

    public void Do()
    {
        using FileStream stream = System.IO.File.Open(File, FileMode.Open, FileAccess.ReadWrite);
        stream.Position = Offset;
        int old = stream.ReadByte();
        stream.Position = Offset;
        stream.WriteByte((byte)(old ^ (1 << Bit)));
    }
}
