using System.Text;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>The marker of log recovery: while this file exists, whatever it contains, the member is in that recovery.</summary>
internal static class LostLogFile
{
    public const string FileName = "lost-log";

    /// <summary>The reason of a recovery that keeps the files, because they are a valid earlier state.</summary>
    public const string Outdated = "a peer has seen this member with newer data";

    public static bool Exists(DataDirectory data) => data.Files.Exists(data.PathOf(FileName));

    // Release 0.1.0 quarantines the data at start if the first line is a positive number.
    public static void Write(DataDirectory data, string reason) =>
        DurableFiles.Replace(data.Files, data.PathOf(FileName), Encoding.UTF8.GetBytes($"0\n{reason}\n"));

    public static void Delete(DataDirectory data) => data.Files.DeleteDurably(data.PathOf(FileName));
}
