using ActorEtcd.Persistence;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Support;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Platform;

/// <summary>The portable specs prove something on Linux only if these rules are enforced.</summary>
public sealed class SharingRulesSpec : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Used => Path.Combine(_directory.Path, "used");

    private string Other => Path.Combine(_directory.Path, "other");

    public void Dispose() => _directory.Dispose();

    [LinuxFact("/proc")]
    public void Open_file_can_be_renamed_and_deleted_but_not_replaced_or_moved_with_its_directory()
    {
        using (Create())
        {
            SharingRules.CheckRename(Used, Other);
            SharingRules.CheckDelete(Used);
            AssertRefused(() => SharingRules.CheckRename(Other, Used));
            AssertRefused(() => SharingRules.CheckRename(_directory.Path, _directory.Path + ".moved"));
        }

        SharingRules.CheckRename(Other, Used);
    }

    [LinuxFact("/proc")]
    public void Mapped_file_gives_up_its_name_at_once_and_its_space_when_it_is_unmapped()
    {
        nint view;
        using (var file = Create())
        {
            view = FileViews.Map(file, 1, _directory.Path);
        }

        AssertRefused(() => SharingRules.CheckDelete(Used));
        AssertRefused(() => SharingRules.CheckRename(Other, Used));

        PortableFiles.DeleteMapped(Used);
        PortableFiles.Purge(_directory.Path);
        Assert.EndsWith(PortableFiles.DeletedExtension, Assert.Single(Directory.GetFiles(_directory.Path)), StringComparison.Ordinal);

        Assert.True(FileViews.TryUnmap(view));
        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    private static void AssertRefused(Action change) => Assert.True(DiskErrors.MayBeInUse(Assert.Throws<IOException>(change)));

    private SafeFileHandle Create()
    {
        File.WriteAllBytes(Used, [1]);
        return File.OpenHandle(Used, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
    }
}
