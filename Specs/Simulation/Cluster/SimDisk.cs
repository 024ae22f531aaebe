using ActorEtcd.Log;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// A member's WAL, checkpoint and segment files, kept across restarts. Derives from the files what would survive a
/// power failure.
/// </summary>
internal sealed class SimDisk(SimWorld world, SimMember owner)
{
    public const long AmpleBytes = 1L << 40;

    // Files are found by comparing paths, so these must be spelled as the member spells them, also on Windows.
    public static readonly string DataPath = Path.GetFullPath("/data");
    public static readonly string WalPath = Path.Combine(DataPath, "member", "wal");
    public static readonly string SnapPath = Path.Combine(DataPath, "member", "snap");
    public static readonly string SegmentsPath = Path.Combine(DataPath, "member", "segments");

    private const int OperationsToCrashMax = 12;

    private readonly Dictionary<long, long> _terms = [];
    private readonly HashSet<string> _checkpoints = [];
    private long _checkpoint;
    private SimLogReader _reader = new(static (_, _) => { });

    public SimFileSystem Files { get; private set; } = new(world, owner);

    /// <summary>The space for segments. The WAL and the small files have their own.</summary>
    public long Capacity { get; set; } = AmpleBytes;

    /// <summary>The part of the capacity that the <see cref="SimReserve"/> holds.</summary>
    public long ReservedBytes { get; set; }

    /// <summary>Where the member's data has stayed, if a new name has moved its default directory.</summary>
    public string? FormerPath { get; set; }

    public long FreeBytes => Math.Max(0, Capacity - ReservedBytes - Files.BytesIn(SegmentsPath));

    /// <summary>The disk of the WAL.</summary>
    public SimStage Wal { get; } = new(owner);

    /// <summary>The disk of all other files.</summary>
    public SimStage Data { get; } = new(owner);

    /// <summary>Added to each flush of the WAL.</summary>
    public TimeSpan Slowness { get; set; }

    /// <summary>The WAL threads of the current incarnation.</summary>
    public SimThreads? Threads { get; private set; }

    /// <summary>The fold of everything durable, kept live as the log actor keeps it.</summary>
    public LogState Durable { get; private set; } = new();

    /// <summary>Fsynced data is corrupt: the log must be rejected.</summary>
    public bool IsRotten { get; private set; }

    /// <summary>Data that may have been fsynced is corrupt: the log may be rejected.</summary>
    public bool IsSuspect { get; private set; }

    /// <summary>Whether the entry of that index and term, or a checkpoint that covers it, would survive a crash.</summary>
    public bool Holds(long index, long term) => index <= Durable.BaseIndex
        || (index <= Durable.LastIndex && _terms.GetValueOrDefault(index) == term);

    public SimStage StageOf(string path) => path.StartsWith(WalPath, StringComparison.Ordinal) ? Wal : Data;

    /// <summary>Called after every flush.</summary>
    public void Flushed()
    {
        if (Threads is not null)
        {
            _reader.Read(Files);
        }
    }

    /// <summary>Called after every flush of names: a checkpoint's file gets its name when it is whole.</summary>
    public void NamesFlushed()
    {
        if (Threads is null)
        {
            return;
        }

        Flushed();
        foreach (var (path, file) in SimSnapshotReader.Files(Files))
        {
            if (_checkpoints.Add(path) && SimSnapshotReader.Read(file) is { } saved)
            {
                Durable.Compact(saved.Manifest);
                _checkpoint = Math.Max(_checkpoint, Durable.BaseIndex);
                world.Trace($"{owner.Number + 1} checkpoint {saved.Manifest.Index} is saved");
            }
        }
    }

    /// <summary>
    /// The process ends, perhaps in the middle of a write, and perhaps because of the power: then what was not flushed is lost, in
    /// one of the ways in which disks do.
    /// </summary>
    public void Crash()
    {
        if (world.Random.Next(3) != 0)
        {
            Files.EndAfter(world.Random.Next(3) == 0 ? world.Random.Next(2, OperationsToCrashMax) : 1);
            Threads?.WriteDue();
        }

        SimFileSystem left = Files;
        if (world.Random.Next(4) == 0)
        {
            world.Count(SimFault.Killed);
            Files = left.Kill();
        }
        else
        {
            LosePower();
        }

        Leave(left);
    }

    /// <summary>Ends the current incarnation's disk activity.</summary>
    public void Leave() => Leave(Files);

    /// <summary>Whether the cluster can tolerate losing this log: no other member has lost its own.</summary>
    public bool MayBeCorrupted => !IsRotten && !IsSuspect && !world.Operator.NeedsAllPeers && world.Settings is { Spares: 0, Members: >= 3 }
        && world.Members.All(other => other == owner || !(other.HasLostLog || other.Disk.IsRotten || other.Disk.IsSuspect));

    /// <summary>Flips a durable bit in the log, or in a checkpoint that has a fallback.</summary>
    public void Rot()
    {
        SimFile[] checkpoints = [.. SimSnapshotReader.Files(Files).Select(static file => file.Value)];
        if (checkpoints.Length > 0 && world.Random.Next(3) == 0)
        {
            SimFile checkpoint = checkpoints[world.Random.Next(checkpoints.Length)];
            checkpoint.Flip(world.Random.Next(checkpoint.Durable.Length), world.Random.Next(8));
            world.Count(SimFault.CheckpointFlipped);
            IsSuspect = true;
            return;
        }

        var reader = new SimLogReader(static (_, _) => { });
        reader.Read(Files);
        var candidates = Files.DurableFiles
            .Where(file => SimLogReader.IsLog(file.Key) && string.CompareOrdinal(file.Key, reader.File) <= 0)
            .Select(file => (file.Value, Length: file.Key == reader.File ? reader.End : file.Value.Durable.Length))
            .ToArray();
        if (candidates.Length > 0)
        {
            var (file, length) = candidates[world.Random.Next(candidates.Length)];
            file.Flip(world.Random.Next(length), world.Random.Next(8));
            world.Count(SimFault.SyncedFlipped);
            IsRotten = true;
        }
    }

    /// <summary>The member serves with what is there.</summary>
    public void Accept()
    {
        IsSuspect = false;
        _checkpoint = Durable.BaseIndex;
    }

    /// <summary>An operator replaces the files of a stopped member.</summary>
    public void Replace(Dictionary<string, byte[]> files)
    {
        Leave();
        Files = new SimFileSystem(world, owner);
        foreach (var (path, content) in files)
        {
            Files.Put(path, content);
        }

        Emptied();
        IsSuspect = true;
    }

    /// <summary>The member has found the corruption. A crash may interrupt the quarantine, so its result is open.</summary>
    public void Rejected() => (IsRotten, IsSuspect) = (false, true);

    /// <summary>The member starts without a log.</summary>
    public void Emptied()
    {
        Durable = new LogState();
        IsRotten = IsSuspect = false;
        _checkpoint = 0;
        _checkpoints.Clear();
        _terms.Clear();
    }

    /// <summary>Starts a new incarnation.</summary>
    public void Begin()
    {
        _checkpoints.Clear();
        Threads = new SimThreads(owner);
        Read();
    }

    /// <summary>Reads what is durable from its beginning.</summary>
    public void Read()
    {
        var state = new LogState();
        foreach (var (path, file) in SimSnapshotReader.Files(Files))
        {
            _checkpoints.Add(path);
            if (state.Manifest is null && SimSnapshotReader.Read(file) is { } saved)
            {
                state.Restore(saved, SimSnapshotReader.SequenceNrOf(path));
            }
        }

        Durable = state;
        _reader = new SimLogReader((sequenceNr, logEvent) =>
        {
            if (sequenceNr > state.SequenceNr)
            {
                Fold(state, sequenceNr, logEvent);
            }
        });
        _reader.Read(Files);
        world.Check(
            IsRotten || IsSuspect || state.BaseIndex >= _checkpoint,
            $"member {owner.Number + 1}: the checkpoint {_checkpoint} was saved, and {state.BaseIndex} is the newest now");
    }

    private void LosePower()
    {
        if (world.Settings.Bug == SimBug.VoteNotFlushed && Threads is not null && _reader.Last.Event is LogEvent.TermAndVoteChanged)
        {
            Files.Blank(_reader.File!, _reader.Last.Offset);
        }

        Files = Files.Crash(MayBeCorrupted, out bool isFlipped);
        IsSuspect |= isFlipped;
    }

    private void Leave(SimFileSystem files)
    {
        files.EndAfter(0);
        SimThreads? threads = Threads;
        Threads = null;
        threads?.End();
    }

    private void Fold(LogState state, long sequenceNr, LogEvent logEvent)
    {
        try
        {
            state.Fold(logEvent, sequenceNr);
            Note(sequenceNr, logEvent);
        }
        catch (InvariantViolatedException) when (IsRotten || IsSuspect)
        {
            // The checkpoint on which it builds is not sound: what is left is no log.
            IsRotten = true;
        }
    }

    private void Note(long sequenceNr, LogEvent logEvent)
    {
        world.Mix((ulong)sequenceNr);
        if (logEvent is LogEvent.EntriesAppended appended)
        {
            foreach (LogEntry entry in appended.Entries)
            {
                _terms[entry.Index] = entry.Term;
                world.Mix(Crc32C.Compute(entry.Data.Span));
            }
        }
    }
}
