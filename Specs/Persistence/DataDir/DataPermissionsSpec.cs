using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Platform;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Persistence.DataDir;

public sealed class DataPermissionsSpec : IDisposable
{
    private const string Wal = "0000000000000000-0000000000000000.wal";

    private readonly TemporaryDirectory _temporary = new();

    public void Dispose() => _temporary.Dispose();

    [UnixFact("symbolic links without a privilege")]
    public void Shared_directories_foreign_files_and_link_targets_are_left_alone()
    {
        string[] own = ["data/member/metadata.json", "data/member/damaged-1/wal/x", $"log/{Wal}", $"log/{Wal}.broken", "log/etcd.bak/x", "log/damaged-2/x"];
        foreach (var file in own.Concat(["data/notes", "log/notes", "log/other/x", "linked/notes"]))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(At(file))!);
            File.WriteAllText(At(file), "");
        }

        Directory.CreateSymbolicLink(At("data/member/snap"), At("linked"));
        File.CreateSymbolicLink(At("data/member/link"), At("data/notes"));
        using var data = DataDirectory.Lock(ActorEtcd.Persistence.Files.DiskFileSystem.Instance, At("data"), At("log"));
        List<string> restricted = [];

        Assert.Null(DataPermissions.Restrict(data, restricted.Add));

        string[] expected = [.. own, "data/member", "data/member/LOCK", "data/member/damaged-1", "data/member/damaged-1/wal", "log/etcd.bak", "log/damaged-2"];
        Assert.Equal(expected.Select(At).Order(StringComparer.Ordinal), restricted.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Files_of_another_owner_give_one_warning_and_the_rest_is_still_tried()
    {
        using var data = StoredFiles.OpenDirectory(At("data"));
        var warning = DataPermissions.Restrict(data, static _ => throw new UnauthorizedAccessException());
        Assert.StartsWith($"cannot make 5 of this member's files and directories private, such as {data.MemberPath}: ", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Handle_of_a_new_file_outlives_the_stream_that_created_it()
    {
        using var file = OwnerOnly.OpenHandle(At("file"), FileMode.Create, FileAccess.ReadWrite);
        GC.Collect();
        GC.WaitForPendingFinalizers();
        RandomAccess.Write(file, [1], 0);
        Assert.Equal(1, RandomAccess.GetLength(file));
    }

    private string At(string path) => Path.GetFullPath(path, _temporary.Path);
}
