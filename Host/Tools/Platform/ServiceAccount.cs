using System.Runtime.InteropServices;

namespace ActorEtcd.Host.Tools.Platform;

/// <summary>
/// The account that a member runs as. Root works in the member's directories only under this account, so that the files
/// get their owner, and a link that the account has placed there gains it nothing. For other callers it does nothing.
/// </summary>
internal sealed partial class ServiceAccount
{
    private const uint Unchanged = uint.MaxValue;

    private readonly (uint User, uint Group)? _ids;

    /// <param name="name">Null for the caller's own account.</param>
    /// <exception cref="IOException">There is no such account.</exception>
    public ServiceAccount(string? name)
    {
        if (name is null || !OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            return;
        }

        // struct passwd: two pointers, the user id and the group id.
        var entry = FindUser(name);
        _ids = entry != 0
            ? ((uint)Marshal.ReadInt32(entry, 2 * nint.Size), (uint)Marshal.ReadInt32(entry, (2 * nint.Size) + 4))
            : throw new IOException($"there is no user {name}; install the package first, or give --user");
    }

    /// <summary>The whole process acts as the account until the result is disposed.</summary>
    public IDisposable Impersonate()
    {
        Enter();
        return new Impersonation(this);
    }

    /// <summary>Suspends the impersonation.</summary>
    public void AsCaller(Action work)
    {
        Leave();
        work();
        Enter();
    }

    /// <summary>Lets the account read a file or directory of the caller, but not change it.</summary>
    public void LetRead(string path)
    {
        if (_ids is { } ids && OperatingSystem.IsLinux())
        {
            Check(ChangeOwner(path, Unchanged, ids.Group), $"cannot change the group of {path}");
            var search = Directory.Exists(path) ? UnixFileMode.GroupExecute : UnixFileMode.None;
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | search);
        }
    }

    /// <summary>Makes the account the owner of a directory that holds no more than a new file system does.</summary>
    public void TakeIfEmpty(string path)
    {
        if (_ids is { } ids && new DirectoryInfo(path) is { Exists: true, LinkTarget: null } directory
            && directory.EnumerateFileSystemInfos().All(static entry => entry.Name == "lost+found"))
        {
            Check(ChangeOwner(path, ids.User, ids.Group), $"cannot change the owner of {path}");
        }
    }

    private static void Check(int result, string failure)
    {
        if (result != 0)
        {
            throw new IOException($"{failure}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", EntryPoint = "getpwnam", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint FindUser(string name);

    [LibraryImport("libc", EntryPoint = "seteuid", SetLastError = true)]
    private static partial int SetUser(uint user);

    [LibraryImport("libc", EntryPoint = "setegid", SetLastError = true)]
    private static partial int SetGroup(uint group);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int ChangeOwner(string path, uint user, uint group);

    private void Enter()
    {
        if (_ids is { } ids)
        {
            Check(SetGroup(ids.Group), "cannot change to the member's group");
            Check(SetUser(ids.User), "cannot change to the member's user");
        }
    }

    private void Leave()
    {
        if (_ids is not null)
        {
            Check(SetUser(0), "cannot change back to root");
            Check(SetGroup(0), "cannot change back to root's group");
        }
    }

    private sealed class Impersonation(ServiceAccount account) : IDisposable
    {
        public void Dispose() => account.Leave();
    }
}
