using System.Buffers;
using System.Collections.Immutable;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Writes a chain of runs: their headers, their log and the last one's end marker. It writes one object at a time, and repeats a failed
/// write with the same name and bytes before any other, because that write may have taken effect. So a run has no holes, and a name
/// never has two contents.
/// </summary>
internal sealed class RunWriter
{
    private const int UnfinishedMax = 64;
    private const int SmallBufferBytes = 64 * 1024;

    private readonly BackupContext _context;
    private readonly string _id;
    private readonly long _term;
    private ArrayBufferWriter<byte> _buffer = new();
    private ImmutableArray<string> _unfinished = [];
    private (string Name, byte[] Content, Action Commit)? _pending;
    private RunHeader? _baseRun;

    /// <summary>How many of the clock's steps are recorded, or do not concern this timeline.</summary>
    private long _stepCount;

    /// <summary>The step from the previous uploader's clock back to this one's, until it is recorded.</summary>
    private ClockStep[] _takeoverStep = [];

    /// <summary>Begins a new timeline.</summary>
    public RunWriter(BackupContext context, long term)
    {
        (_context, _term, _id, Timeline) = (context, term, context.NewId(), context.NewId());
        Directory = ObjectNames.DirectoryPrefix(context.Source.ClusterId) + Timeline;
        _stepCount = context.Feed.Times.Count;
    }

    /// <summary>Continues at a tip.</summary>
    public RunWriter(BackupContext context, long term, RunTree tree, RunTail tip)
    {
        var run = tip.Run;
        (_id, Incident) = (context.NewId(), run.Incident);
        (_context, _term, Timeline, Directory, Head, End) = (context, term, run.Timeline, tree.Directory, run, tip.End);
        var (steps, count) = context.Feed.Times.StepsAfter(0);
        _stepCount = count - steps.Count(step => step.Index >= End.Index);
        var own = context.Feed.TimeOf(End.Index + 1) ?? context.UtcNow;
        _takeoverStep = End.Time - own > ClockMonitor.Resolution ? [new ClockStep(End.Index, own, End.Time, own - End.Time)] : [];
        if (tree.HasBase(run.Run))
        {
            (Base, IsCovered) = (new RunLink(run.Run, run.Start), !tip.HasHole);
            return;
        }

        Base = run.Base is { } earlier && tree.HasBase(earlier.Run) ? earlier : null;
        IsCovered = Base is not null && run.IsCovered && !tip.HasHole;
        _unfinished = run.PlansBase ? run.Unfinished.Add(run.Run) : run.Unfinished;
    }

    public string Directory { get; }

    public string Timeline { get; }

    /// <summary>The open incident, which each new header repeats.</summary>
    public BackupIncident? Incident { get; set; }

    /// <summary>The newest run, which is another uploader's until this one has written something; null for an empty timeline.</summary>
    public RunHeader? Head { get; private set; }

    /// <summary>The newest archived point.</summary>
    public BackupPoint End { get; private set; }

    /// <summary>The newest complete base.</summary>
    public RunLink? Base { get; private set; }

    /// <summary>Whether the log leads from that base to the end.</summary>
    public bool IsCovered { get; private set; }

    /// <summary>The newest log object, if this uploader has written one since the newest run began.</summary>
    public string? LastObject { get; private set; }

    /// <summary>The uncompressed bytes and the number of log objects in the newest run.</summary>
    public (long Bytes, int Objects) Size { get; private set; }

    /// <summary>Whether the newest base may have lost objects, so that the next must not share any with it.</summary>
    public bool HasLoss { get; private set; }

    /// <summary>Whether there is something to write even without new entries.</summary>
    public bool HasPending => _pending is not null || (Head is not null && HasNewSteps);

    private bool HasNewSteps => _context.Feed.Times.Count > _stepCount;

    /// <summary>Begins a run. A start after <see cref="End"/> records a gap.</summary>
    public async Task OpenAsync(BackupPoint start, bool plansBase, CancellationToken cancellation)
    {
        await FlushAsync(cancellation).ConfigureAwait(false);
        var source = _context.Source;
        var (steps, stepCount) = _context.Feed.Times.StepsAfter(_stepCount);
        steps = [.. _takeoverStep, .. steps];
        var header = new RunHeader
        {
            Run = ObjectNames.NewRun(Head?.Run, _context.NewId()),
            Timeline = Timeline,
            ClusterId = source.ClusterId,
            Origin = source.Origin,
            Writer = _id,
            Member = source.Self.Value,
            Host = _context.Host,
            Term = _term,
            Terms = _context.Feed.Terms,
            Addresses = source.Addresses,
            Incident = Incident,
            FeatureLevel = source.FeatureLevel,
            Retention = _context.Retention,
            Start = start.NotBefore(End.Time),
            Parent = Head is null ? null : new RunLink(Head.Run, End),
            ColdStartTerm = Head is not null && End.Position.Term < _context.FirstTerm ? _context.FirstTerm : null,
            PlansBase = plansBase,
            Base = Base,
            IsCovered = IsCovered && start.Index == End.Index,
            Unfinished = _unfinished,
            ClockSteps = steps.Length > 0 ? steps : null,
        };
        var name = ObjectNames.OfRun(Directory, header.Run, ObjectNames.HeaderSuffix);
        Queue(name, _context.Archive.Encode(name, header, ArchiveJson.Default.RunHeader), Commit);
        await FlushAsync(cancellation).ConfigureAwait(false);

        void Commit()
        {
            (Head, End, LastObject, Size) = (header, header.Start, null, default);
            (_stepCount, _takeoverStep, _baseRun) = (stepCount, [], plansBase ? header : _baseRun);
            _context.MarkTarget();
            IsCovered &= header.IsCovered;
            _unfinished = plansBase ? [.. _unfinished.Add(header.Run).TakeLast(UnfinishedMax)] : _unfinished;
        }
    }

    /// <summary>Uploads the log up to an index. Requires a <see cref="Head"/>.</summary>
    /// <returns>False if the feed has dropped the next entry.</returns>
    public async Task<bool> AppendAsync(long upTo, CancellationToken cancellation)
    {
        await FlushAsync(cancellation).ConfigureAwait(false);
        while (End.Index < upTo)
        {
            _buffer.ResetWrittenCount();
            LogObject.WriteHeader(_buffer, End.Time, _context.Source.FeatureLevel, followsBase: Head!.Writer == _id && Base?.Run == Head.Run);
            if (_context.Feed.Read(End, upTo, _context.ObjectBytes, _buffer) is not { } last)
            {
                return false;
            }

            // A reader must know of a clock step before it reaches the entries, so the step is in a header.
            if (Head.Writer != _id || HasNewSteps || IsOutdated(Head, last.Position.Term))
            {
                await OpenAsync(End, plansBase: false, cancellation).ConfigureAwait(false);
            }

            Invariant.Check(End.Index < last.Index, $"the archive would go back from {End.Index} to {last.Index}");
            var name = ObjectNames.OfLog(Directory, Head.Run, End.Index + 1, last.Index);
            var size = (Size.Bytes + _buffer.WrittenCount, Size.Objects + 1);
            Queue(name, _context.Archive.Encode(name, _buffer.WrittenSpan), () => (End, LastObject, Size) = (last, name, size));
            _buffer = _buffer.WrittenCount < SmallBufferBytes && _buffer.Capacity > 4 * SmallBufferBytes ? new() : _buffer;
            await FlushAsync(cancellation).ConfigureAwait(false);
        }

        if (HasNewSteps)
        {
            await OpenAsync(End, plansBase: false, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Records where the log ends, so that a reader notices the loss of its newest objects.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        await FlushAsync(cancellation).ConfigureAwait(false);
        if (Head?.Writer == _id)
        {
            var name = ObjectNames.OfRun(Directory, Head.Run, ObjectNames.EndSuffix);
            await _context.Archive.WriteAsync(name, End, ArchiveJson.Default.BackupPoint, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Repeats the write that failed, if one did.</summary>
    public async Task FlushAsync(CancellationToken cancellation)
    {
        if (_pending is var (name, content, commit))
        {
            await _context.Archive.PutAsync(name, content, cancellation).ConfigureAwait(false);
            _pending = null;
            commit();
        }
    }

    /// <summary>The base that was planned last is complete.</summary>
    public void NoteBase() => (Base, IsCovered, HasLoss, _unfinished) = (new RunLink(_baseRun!.Run, _baseRun.Start), true, false, []);

    /// <summary>An object that the newest point needs is lost or cannot be read.</summary>
    public void NoteLoss() => (IsCovered, HasLoss, LastObject, _unfinished) = (false, true, null, []);

    // A successor learns from the header whose history the run holds, and of a base that an earlier run has finished.
    private bool IsOutdated(RunHeader own, long term) => own.Terms!.Starts[^1].Term < term
        || !own.Addresses!.SequenceEqual(_context.Source.Addresses)
        || (!own.PlansBase && own.Base != Base);

    private void Queue(string name, byte[] content, Action commit)
    {
        Invariant.Check(_pending is null, $"{name} would overtake {_pending?.Name}, which may not be stored");
        _pending = (name, content, commit);
    }
}
