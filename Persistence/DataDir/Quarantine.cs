using System.Globalization;
using System.Text;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>
/// Moves a member's data files to <c>member/damaged-N</c>, which has the layout of <c>member</c>. Files move one by one, since a
/// directory may be a mount point or a symbolic link. Those in a <c>--wal-dir</c> or on another file system go to a
/// <c>damaged-N</c> inside their own directory. After a crash, the next run continues in the same place.
/// </summary>
internal static class Quarantine
{
    public const string Prefix = "damaged-";

    private const string InProgressName = "in-progress";
    private const string ReasonName = "reason";

    public static bool IsInterrupted(DataDirectory data) => Has(data, CurrentNumber(data), InProgressName);

    public static int FirstUnusedNumber(DataDirectory data) => FirstNumber(number => !data.Files.Exists(data.PathOf(NameOf(number))));

    /// <summary>Whether release 0.1.0, which records no reason there, made the quarantine with this number.</summary>
    public static bool IsFromFirstRelease(IWalFileSystem files, string memberPath, int number)
    {
        bool Holds(string entry) => files.Exists(Path.Combine(memberPath, NameOf(number), entry));
        return Holds("snap") && !Holds(ReasonName) && !Holds(InProgressName);
    }

    /// <summary>Moves the data files and the named files of <c>member</c>; returns the quarantine directory.</summary>
    public static string Run(DataDirectory data, string reason, IEnumerable<string> alsoMove)
    {
        var files = data.Files;
        var name = NameOf(CurrentNumber(data));
        var target = data.PathOf(name);
        files.CreateDirectory(target);
        WriteOnce(files, Path.Combine(target, InProgressName), Encoding.UTF8.GetBytes(reason + "\n"));
        foreach (var identity in new[] { MetadataFile.FileName, MembersFile.FileName }.Where(file => files.Exists(data.PathOf(file))))
        {
            WriteOnce(files, Path.Combine(target, identity), files.ReadAll(data.PathOf(identity)));
        }

        // What etcd has set aside belongs to this log, and must not be renamed into the next one.
        var walTarget = data.HasSeparateWal ? Path.Combine(data.WalPath, name) : Path.Combine(target, "wal");
        Move(files, [.. DataFiles.Wal(data), .. EtcdRepairs.Wal(data)], walTarget, name);
        Move(files, [.. DataFiles.Checkpoints(data), .. EtcdRepairs.Checkpoints(data)], Path.Combine(target, "snap"), name);
        Move(files, DataFiles.Segments(data), Path.Combine(target, "segments"), name);
        Move(files, [.. alsoMove.Select(data.PathOf).Where(files.Exists)], target, name);

        // Also covers the renames of a run that was killed before its fsyncs.
        data.CreateDirectories();
        foreach (var source in Sources(data))
        {
            files.FlushDirectory(source);
        }

        files.Rename(Path.Combine(target, InProgressName), Path.Combine(target, ReasonName));
        files.FlushDirectory(target);
        return target;
    }

    private static void Move(IWalFileSystem files, string[] paths, string target, string name)
    {
        try
        {
            Move(files, paths, target);
        }
        catch (IOException failure) when (DiskErrors.IsCrossDevice(failure))
        {
            Move(files, paths, Path.Combine(Path.GetDirectoryName(paths[0])!, name));
        }
    }

    private static void Move(IWalFileSystem files, string[] paths, string target)
    {
        files.CreateDirectory(target);
        foreach (var path in paths)
        {
            files.Rename(path, Path.Combine(target, Path.GetFileName(path)));
        }

        files.FlushDirectory(target);
    }

    private static void WriteOnce(IWalFileSystem files, string path, byte[] content)
    {
        if (!files.Exists(path))
        {
            DurableFiles.Replace(files, path, content);
        }
    }

    private static string[] Sources(DataDirectory data) => [data.WalPath, data.SnapPath, data.SegmentsPath, data.MemberPath];

    private static int CurrentNumber(DataDirectory data) => FirstNumber(number =>
        Has(data, number, InProgressName) || !Sources(data).Any(source => data.Files.Exists(Path.Combine(source, NameOf(number)))));

    private static int FirstNumber(Func<int, bool> matches) => Enumerable.Range(1, int.MaxValue).First(matches);

    private static bool Has(DataDirectory data, int number, string entry) => data.Files.Exists(Path.Combine(data.PathOf(NameOf(number)), entry));

    private static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number}");
}
