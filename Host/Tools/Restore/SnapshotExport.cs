using System.Security.Cryptography;
using ActorEtcd.Apply;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Tools.Restore;

/// <summary>Writes a restored state as the file that <c>etcdctl snapshot save</c> would have written then.</summary>
internal static class SnapshotExport
{
    /// <param name="version">The etcd version that the file claims.</param>
    public static void Write(RestoredState state, string path, Version version, RestoreProgress progress, CancellationToken cancellation)
    {
        var captured = new CapturedState(state.Publish(), state.Applier.CaptureState(), state.Applier.Configuration);
        var database = BboltWriter.Plan(EtcdExport.Buckets(captured, version, cancellation), cancellation);
        var part = path + ".part";
        try
        {
            using (var file = OwnerOnly.CreateFile(part))
            {
                using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
                var reported = 0L;
                foreach (var block in database.Blocks(cancellation))
                {
                    file.Write(block.Span);
                    hash.AppendData(block.Span);
                    if (file.Position >> 20 > reported)
                    {
                        reported = file.Position >> 20;
                        progress.Report($"wrote {UtlOutput.Bytes(file.Position)} of {UtlOutput.Bytes(database.Length)}");
                    }
                }

                file.Write(hash.GetHashAndReset());
                DurableFiles.Fsync(file);
            }

            DurableFiles.Rename(part, path);
        }
        finally
        {
            File.Delete(part);
        }
    }
}
