using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Platform;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Files;

public sealed class DeletedFileSpec : IDisposable
{
    private const long Length = 4 * DeletedFile.StepBytes;

    private readonly TemporaryDirectory _directory = new();
    private readonly SafeFileHandle _file;

    public DeletedFileSpec()
    {
        _file = File.OpenHandle(FilePath, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.SetLength(_file, Length);
    }

    private string FilePath => Path.Combine(_directory.Path, "log");

    public void Dispose()
    {
        _file.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public void File_that_nobody_can_read_shrinks_in_steps_where_the_file_system_has_leases()
    {
        var hasLeases = SystemCalls.IsOpenOnlyHere(_file);
        File.Delete(FilePath);
        List<long> steps = [];

        DeletedFile.Free(_file, () => steps.Add(RandomAccess.GetLength(_file) / DeletedFile.StepBytes));

        Assert.Equal(hasLeases ? [4, 3, 2] : [4], steps);
        Assert.True(_file.IsClosed);
    }

    [Fact]
    public async Task File_that_is_being_copied_stays_whole()
    {
        using var reader = File.OpenHandle(FilePath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        File.Delete(FilePath);

        await DeletedFile.FreeAsync(_file);

        Assert.Equal(Length, RandomAccess.GetLength(reader));
        Assert.True(_file.IsClosed);
    }

    [Fact]
    public async Task File_that_still_has_a_name_stays_whole()
    {
        File.Move(FilePath, FilePath + ".copy");

        await DeletedFile.FreeAsync(_file);

        Assert.Equal(Length, new FileInfo(FilePath + ".copy").Length);
    }
}
