using ActorEtcd.Persistence.Files;

namespace ActorEtcd.TestKit;

/// <summary>The files of a member's log, on a disk that a test fills and slows down.</summary>
internal sealed class MemberDisk : IWalFileSystem
{
    private const int NoSpace = 28;

    private readonly DiskFileSystem _files;

    /// <summary>The disk whose faults apply: this one, or the one that this is a view of.</summary>
    private readonly MemberDisk _faults;
    private readonly object _gate = new();
    private bool _isFull;
    private TimeSpan _flushDelay;

    public MemberDisk() => (_files, _faults) = (DiskFileSystem.Instance, this);

    private MemberDisk(DiskFileSystem files, MemberDisk faults) => (_files, _faults) = (files, faults);

    public bool IsFull
    {
        get
        {
            lock (_gate)
            {
                return _isFull;
            }
        }

        set
        {
            lock (_gate)
            {
                _isFull = value;
            }
        }
    }

    public void DelayFlushes(TimeSpan delay)
    {
        lock (_gate)
        {
            _flushDelay = delay;
            Monitor.PulseAll(_gate);
        }
    }

    public void CreateDirectory(string directory) => _files.CreateDirectory(directory);

    public bool Exists(string path) => _files.Exists(path);

    public IReadOnlyList<string> List(string directory) => _files.List(directory);

    public IWalFile Create(string path)
    {
        _faults.TakeSpace();
        return new FaultyFile(_faults, _files.Create(path));
    }

    public IWalFile Open(string path) => new FaultyFile(_faults, _files.Open(path));

    public void Rename(string from, string to) => _files.Rename(from, to);

    public void Delete(string path) => _files.Delete(path);

    public void FlushDirectory(string directory)
    {
        _faults.AwaitFlush();
        _files.FlushDirectory(directory);
    }

    public IDisposable Lock(string directory) => _files.Lock(directory);

    public IWalFileSystem Through(PinnedDirectories directories) => new MemberDisk(new DiskFileSystem(directories), _faults);

    private void TakeSpace()
    {
        if (IsFull)
        {
            throw new IOException("No space left on device") { HResult = NoSpace };
        }
    }

    // Waits out the delay, but returns early if the disk is healed.
    private void AwaitFlush()
    {
        lock (_gate)
        {
            if (_flushDelay > TimeSpan.Zero)
            {
                Monitor.Wait(_gate, _flushDelay);
            }
        }
    }

    private sealed class FaultyFile(MemberDisk disk, IWalFile file) : IWalFile
    {
        public long Length => file.Length;

        public int Read(Span<byte> destination, long offset) => file.Read(destination, offset);

        public void Write(ReadOnlySpan<byte> source, long offset)
        {
            disk.TakeSpace();
            file.Write(source, offset);
        }

        public void Reserve(long length)
        {
            disk.TakeSpace();
            file.Reserve(length);
        }

        public void Truncate(long length) => file.Truncate(length);

        public void FlushData()
        {
            disk.AwaitFlush();
            file.FlushData();
        }

        public void FlushAll()
        {
            disk.AwaitFlush();
            file.FlushAll();
        }

        public void CheckIsAt(string path) => file.CheckIsAt(path);

        public void Dispose() => file.Dispose();
    }
}
