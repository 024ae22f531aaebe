using System.Text;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Persistence.Files;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Remembers that the backup URL has held this cluster's backup. The target cannot say so itself: the mount point of
/// a missing volume looks like a new directory.
/// </summary>
/// <param name="path">A file in the data directory; null keeps the marker in memory.</param>
internal sealed class TargetMarker(string? path = null, BackupUrl? url = null)
{
    public const string FileName = "backup-target";

    private ulong? _clusterId;

    public bool IsSet(ulong clusterId) =>
        _clusterId == clusterId || (File.Exists(path) && File.ReadAllText(path) == TextOf(clusterId));

    /// <returns>Why the file could not be written, the first time; otherwise null.</returns>
    public string? Set(ulong clusterId)
    {
        try
        {
            if (path is not null && !IsSet(clusterId))
            {
                DurableFiles.Replace(path, Encoding.UTF8.GetBytes(TextOf(clusterId)));
            }

            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The backup must go on while the member's disk is full.
            return failure.Message;
        }
        finally
        {
            _clusterId = clusterId;
        }
    }

    private string TextOf(ulong clusterId) => $"{clusterId:x} {url} {url?.Endpoint}\n";
}
