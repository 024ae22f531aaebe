using ActorEtcd.Persistence.Platform;

namespace ActorEtcd.TestKit;

/// <summary>A copy of a member's data directory. It can be restored any number of times, and is deleted with the cluster.</summary>
public sealed class EtcdDataCopy
{
    private readonly string _path;

    internal EtcdDataCopy(EtcdMember member, string path)
    {
        Member = member;
        _path = path;
        OwnerOnly.CreateDirectory(member.DataDirectory);
        Copy(new DirectoryInfo(member.DataDirectory), path);
    }

    internal EtcdMember Member { get; }

    internal void Restore() => Copy(new DirectoryInfo(_path), Member.DataDirectory);

    private static void Copy(DirectoryInfo source, string target)
    {
        OwnerOnly.CreateDirectory(target);
        foreach (var file in source.EnumerateFiles())
        {
            file.CopyTo(Path.Combine(target, file.Name));
        }

        foreach (var directory in source.EnumerateDirectories())
        {
            Copy(directory, Path.Combine(target, directory.Name));
        }
    }
}
