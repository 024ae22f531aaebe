using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.Host.Server.Api.Auth;

/// <summary>When this host got a file, in Unix milliseconds. Content cannot tell a stale file from a rollback.</summary>
internal static class WriteTime
{
    // Not the modification time where there is a choice: a rollback with 'mv' or 'cp -p' keeps that. Nor only the time
    // of a link's target, because a rollback may point the link at an older file.
    public static long Of(string path) => Math.Max(Of(path, followsLink: true), Of(path, followsLink: false));

    private static long Of(string path, bool followsLink)
        => (LinuxFiles.ChangeTime(path, followsLink) ?? File.GetLastWriteTimeUtc(path)).ToUnixTimeMilliseconds();
}
