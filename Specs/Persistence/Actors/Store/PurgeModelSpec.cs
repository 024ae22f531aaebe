using ActorEtcd.Messages;
using ActorEtcd.Persistence.DataDir;
using ActorEtcd.Persistence.Files;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Persistence.Actors.Store;

/// <summary>
/// Random histories with flipped bits anywhere in the segment files. The store either has exactly the state of a model
/// and of a healthy twin, or refuses the segment. It must refuse a record that is needed, and must not refuse one that
/// it can know to be compacted.
/// </summary>
public sealed class PurgeModelSpec(ITestOutputHelper output)
{
    private const int Steps = 400;

    /// <summary>More would exceed the kernel's limit of mappings before the sweeper's grace ends.</summary>
    private const int HistoriesPerSweep = 30;

    [Fact]
    public void Store_with_flipped_bits_has_the_right_state_or_refuses_a_record_that_it_may_need()
    {
        var seen = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var first = SpecEnvironment.NextSeed();
        var histories = SpecEnvironment.Seed is null ? SpecEnvironment.Length(brief: 60, full: 600) : 1;
        var time = new FakeTimeProvider();
        var sweeper = new RegionSweeper(time, static () => { });
        for (var seed = first; seed < first + histories; seed++)
        {
            using var directory = new TempDir();
            using var data = DataDirectory.Lock(DiskFileSystem.Instance, directory.Path);
            using var files = new PinnedDirectories([], static _ => { }) { SkipsFsync = true };
            var history = new History(new Random(seed), data, files, sweeper, seen);
            var failure = Record.Exception(history.Run);
            Assert.True(failure is null, $"seed {seed}: {failure}");
            if (seed % HistoriesPerSweep == 0)
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                time.Advance(TimeSpan.FromMinutes(5));
            }
        }

        output.WriteLine($"seeds from {first}: {string.Join(", ", seen)}");
        string[] expected =
        [
            "running: purged Put", "running: purged Tombstone", "running: refused Needed", "rewriting: purged Put",
            "start: purged Put", "start: purged Tombstone", "start: refused Tombstone", "start: refused Needed",
        ];
        Assert.True(histories == 1 || expected.All(seen.ContainsKey), string.Join(", ", seen));
    }

    /// <summary>What a bit belongs to, from the most harmless to the least.</summary>
    private enum Loss
    {
        Header,
        Put,
        Tombstone,
        Needed,
    }

    /// <param name="Revision">Null in the segment's header.</param>
    private sealed record Flip(long Segment, int Offset, byte Mask, Revision? Revision);

    private sealed record Frame(int Offset, int Length, Revision Revision, bool IsTombstone);

    private sealed class History
    {
        private static readonly RangeRequest Everything = new() { Key = new byte[1], RangeEnd = new byte[1] };

        private readonly Random _random;
        private readonly DataDirectory _data;
        private readonly PinnedDirectories _files;
        private readonly RegionSweeper _sweeper;
        private readonly SortedDictionary<string, int> _seen;
        private readonly RandomRequests _requests;
        private readonly StoreSettings _settings;
        private readonly ModelStore _model = new();
        private readonly MvccStore _twin;
        private readonly List<Action<MvccStore>> _log = [];
        private readonly List<Flip> _flips = [];
        private FileSegmentStorage _storage;
        private MvccStore _store;
        private StoreManifest _durable = StoreManifest.Empty;
        private bool _wasCompacting;

        /// <summary>A compaction may have read a wrong length, which spoils the counts and the digest.</summary>
        private bool _mayMiscount;

        public History(
            Random random,
            DataDirectory data,
            PinnedDirectories files,
            RegionSweeper sweeper,
            SortedDictionary<string, int> seen)
        {
            (_random, _data, _files, _sweeper, _seen) = (random, data, files, sweeper, seen);
            _requests = new RandomRequests(random, keys: random.Next(4, 40));
            _settings = new() { SegmentCapacity = random.Next(300, 1200), RewriteLiveRatio = random.Next(2, 9) / 10.0 };
            _storage = NewStorage();
            _store = new MvccStore(_storage, new AllLeases(), _settings);
            _twin = new MvccStore(new MemorySegmentStorage(), new AllLeases(), new() { SegmentCapacity = 1 << 16 });
        }

        public void Run()
        {
            for (var step = 0; step < Steps; step++)
            {
                Step();
            }

            Checkpoint();
            Scrub();
            Retrying(Drain);
            Checkpoint();

            // A peer can fetch this checkpoint; the growing segment is sent from memory. No other file is left.
            var fromDisk = _durable with { Segments = _durable.Segments.RemoveAll(static info => !info.IsSealed) };
            Assert.Null(StoreCheck.FindCorrupt(_data, fromDisk));
            var named = _durable.Segments.Select(info => PathOf(info.Id));
            Assert.Equal(named.Order(StringComparer.Ordinal), DataFiles.Segments(_data).Order(StringComparer.Ordinal));
            Restart();
        }

        private void Step()
        {
            switch (_random.Next(100))
            {
                case < 16: Put(_requests.Put()); break;
                case < 36: Put(new PutRequest($"once/{_model.Revision}", new byte[_random.Next(100)])); break;
                case < 44: Delete(_random.Next(4) == 0 ? new("k", _requests.Key()) : new(_requests.Key())); break;
                case < 52: DeleteForGood(); break;
                case < 58: Compact(_model.Revision - _random.Next(6)); break;
                case < 67: Retrying(() => _store.CompactSlice(_random.Next(3) == 0 ? 3 : 1000)); break;
                case < 78: Retrying(() => _store.RewriteSlice(_random.Next(1, 30))); break;
                case < 79 when _random.Next(3) == 0: _store.BeginDefragment(); break;
                case < 87: CheckpointAndRestartAfterPurge(); break;
                case < 90: FlipAnyBit(); break;
                case < 94: FlipBitOfCompactedTombstone(); break;
                case < 98: Scrub(); break;
                default: Restart(); break;
            }
        }

        // No later put of such a key would hide that it has come back.
        private void DeleteForGood()
        {
            var puts = _model.Changes.FindAll(static change => change.Key.Span.StartsWith("once/"u8));
            Delete(new(puts.Count == 0 ? "none" : puts[_random.Next(puts.Count)].Key));
        }

        // Before a later rewrite drops the put that a lost tombstone has uncovered.
        private void CheckpointAndRestartAfterPurge()
        {
            Checkpoint();
            if (_store.Purged > 0 && _random.Next(4) > 0)
            {
                Restart();
            }
        }

        private void Put(PutRequest put)
        {
            Commit(store => store.Put(put));
            _model.Put(put);
            _model.End();
        }

        private void Delete(DeleteRangeRequest delete)
        {
            Commit(store => store.DeleteRange(delete));
            _model.Delete(delete);
            _model.End();
        }

        private void Compact(long revision)
        {
            if (revision > Math.Max(0, _model.CompactRevision))
            {
                Commit(store => store.Compact(revision));
                _model.CompactRevision = revision;
            }
        }

        private void Commit(Action<MvccStore> request)
        {
            Retrying(() => request(_store));
            request(_twin);
            _log.Add(request);
        }

        private void Checkpoint()
        {
            (_durable, _wasCompacting) = (_storage.Flush(_store.Capture()), _store.IsCompacting);
            _storage.Retain(_durable);
            _log.Clear();
            _flips.RemoveAll(flip => !File.Exists(PathOf(flip.Segment)));
        }

        // A refusal stops the member, and its data comes back from elsewhere.
        private void Retrying(Action work)
        {
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    work();
                    return;
                }
                catch (SegmentCorruptedException corruption) when (attempt < 20)
                {
                    var found = Assert.Throws<SegmentCorruptedException>(
                        () => _storage.VerifyNext(corruption.SegmentId - 1));
                    Handle(found.Info!);
                    Retrying(Drain);
                }
            }
        }

        private void Drain()
        {
            while (_store.CompactSlice(1000) || _store.RewriteSlice(1000))
            {
            }
        }

        private void Scrub()
        {
            for (var after = 0L; after >= 0;)
            {
                try
                {
                    after = _storage.VerifyNext(after)?.Id ?? -1;
                }
                catch (SegmentCorruptedException corruption)
                {
                    after = corruption.Info!.Id;
                    Handle(corruption.Info);
                }
            }
        }

        private void Handle(SegmentInfo info)
        {
            var repair = new SegmentRepair(info, _storage.ReadDamaged(info)!);
            Assert.True(repair.IsExplainedByGaps);
            var isInUse = _store.Segments.Any(segment => segment.Id == info.Id);
            var loss = LossIn(_flips.Where(flip => flip.Segment == info.Id && isInUse), _store.CompactRevision);

            // A rewrite may have copied the needed record while it was intact, or be unable to drop a tombstone.
            var isRewriting = _store.IsRewriting;
            var isProvable = loss < (isRewriting ? Loss.Tombstone : Loss.Needed);
            var mustPurge = isProvable && !_store.IsCompacting && !_mayMiscount;
            var isPurged = _store.TryPurge(info.Id, repair.Gaps);
            Count(isRewriting ? "rewriting" : "running", isPurged, loss);
            Assert.True(isPurged || !mustPurge, $"segment {info.Id} was refused for a compacted {loss}");
            Assert.False(isPurged && loss == Loss.Needed && !isRewriting, $"segment {info.Id} lost a needed record");
            if (!isPurged)
            {
                Heal(info.Id);
                Restart();
            }
        }

        private void Restart()
        {
            while (!TryOpen())
            {
            }

            _storage.DeleteOrphans(_durable);
            _flips.RemoveAll(flip => !File.Exists(PathOf(flip.Segment)));
            _log.ForEach(request => request(_store));
            Compare();
        }

        private bool TryOpen()
        {
            var named = _flips.FindAll(flip => _durable.Segments.Any(info => info.Id == flip.Segment));
            var loss = LossIn(named, _durable.CompactRevision);
            var canPurge = StoreCheck.CanPurge(_data, _durable);
            _storage = NewStorage();
            var refusal = (SegmentCorruptedException?)Record.Exception(() =>
                _store = MvccStore.Recover(_storage, new AllLeases(), _settings, _durable, 1, 1, static _ => { }));
            if (named.Count > 0)
            {
                Count("start", refusal is null, loss);
                Assert.Equal(refusal is null, canPurge);
                Assert.False(refusal is null && loss == Loss.Needed, "the start has lost a needed record");
            }

            var mustOpen = named.Count == 0 || (loss < Loss.Tombstone && !_wasCompacting && !_mayMiscount);
            Assert.False(mustOpen && refusal is not null, $"the start was refused for a compacted {loss}: {refusal}");
            Heal(refusal?.Info!.Id ?? 0);
            return refusal is null;
        }

        private void Compare()
        {
            var (view, twin) = (_store.Publish(1, 1).View, _twin.Publish(1, 1).View);
            Assert.Equal((twin.Revision, twin.HistoryHash), (view.Revision, view.HistoryHash));
            foreach (var revision in (long[])[Math.Max(1, _model.CompactRevision), _model.Revision])
            {
                Assert.Equal(
                    _model.Range(Everything.Key, Everything.RangeEnd, revision).Select(static kv => Text(kv.Encode())),
                    view.Range(Everything with { Revision = revision }).Kvs.Select(Text));
                Assert.Equal(twin.HashKv(revision), view.HashKv(revision));
            }

            Assert.Equal(
                twin.Records().Select(static record => (record.Revision, Text(record.Record))),
                view.WithRecordsOnly(default).Records().Select(static kept => (kept.Revision, Text(kept.Record))));
        }

        private Loss LossIn(IEnumerable<Flip> flips, long compactRevision) => flips.Select(flip =>
        {
            if (_model.Changes.Find(change => change.Revision == flip.Revision) is not { } lost)
            {
                return Loss.Header;
            }

            var newest = _model.Changes.FindLast(kv => kv.Key == lost.Key && kv.Revision.Main <= compactRevision);
            var isKept = newest == lost && (!lost.Tombstone || lost.Revision.Main == compactRevision);
            return isKept || lost.Revision.Main > compactRevision ? Loss.Needed
                : lost.Tombstone ? Loss.Tombstone
                : Loss.Put;
        }).DefaultIfEmpty().Max();

        private void FlipAnyBit()
        {
            if (!_durable.Segments.IsEmpty)
            {
                var info = _durable.Segments[_random.Next(_durable.Segments.Length)];
                FlipBit(info, _random.Next(info.Length));
            }
        }

        // They are too short for a random bit to hit one often.
        private void FlipBitOfCompactedTombstone()
        {
            var tombstones = _durable.Segments
                .SelectMany(FramesOf, static (info, frame) => (Segment: info, Frame: frame))
                .Where(found => found.Frame.IsTombstone && found.Frame.Revision.Main < _store.CompactRevision)
                .ToArray();
            if (tombstones.Length > 0)
            {
                var (info, frame) = tombstones[_random.Next(tombstones.Length)];
                FlipBit(info, frame.Offset + _random.Next(frame.Length));
            }
        }

        private void FlipBit(SegmentInfo info, int offset)
        {
            var frame = FramesOf(info).FindLast(frame => frame.Offset <= offset);
            _mayMiscount |= offset < frame?.Offset + sizeof(int);
            if (!_flips.Exists(flip => flip.Segment == info.Id && flip.Offset == offset))
            {
                _flips.Add(new Flip(info.Id, offset, (byte)(1 << _random.Next(8)), frame?.Revision));
                Toggle(_flips[^1]);
            }
        }

        private List<Frame> FramesOf(SegmentInfo info)
        {
            var bytes = FileBytes.ReadWhatIsThere(PathOf(info.Id), info.Length, out _);
            _flips.FindAll(flip => flip.Segment == info.Id).ForEach(flip => bytes[flip.Offset] ^= flip.Mask);
            List<Frame> frames = [];
            for (var offset = Segment.HeaderSize; offset < info.Length; offset += frames[^1].Length)
            {
                var frame = RecordFrame.At(bytes.AsSpan(offset));
                frames.Add(new Frame(offset, frame.Length, frame.Revision, frame.IsTombstone));
            }

            return frames;
        }

        private void Heal(long segment)
        {
            _flips.FindAll(flip => flip.Segment == segment).ForEach(Toggle);
            _flips.RemoveAll(flip => flip.Segment == segment);
        }

        private void Toggle(Flip flip)
        {
            using var file = File.OpenHandle(
                PathOf(flip.Segment), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            var one = new byte[1];
            RandomAccess.Read(file, one, flip.Offset);
            one[0] ^= flip.Mask;
            RandomAccess.Write(file, one, flip.Offset);
        }

        private void Count(string when, bool isPurged, Loss loss)
        {
            var outcome = $"{when}: {(isPurged ? "purged" : "refused")} {loss}";
            _seen[outcome] = _seen.GetValueOrDefault(outcome) + 1;
        }

        private FileSegmentStorage NewStorage()
            => new(_data.SegmentsPath, static _ => { }) { Files = _files, Sweeper = _sweeper };

        private string PathOf(long id) => Path.Combine(_data.SegmentsPath, FileSegmentStorage.NameOf(id));

        private static string Text(ReadOnlyMemory<byte> record) => Convert.ToHexString(record.Span);
    }
}
