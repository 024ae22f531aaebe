using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Actors.Apply;

/// <summary>
/// Checks invariants 1 to 4 of <c>docs/internals/quotas.md</c> after each entry of generated histories. One member restarts from its
/// checkpoints, another reads corrupt records, and a standby copies the writes under limits that none of them fits. Each compacts at its own pace.
/// </summary>
[Trait("Category", "Extended")]
public sealed class QuotaHistorySpec(ITestOutputHelper output)
{
    [Fact]
    public void Generated_histories_are_decided_like_the_reference_and_equal_a_recount() => Run(first: 1, count: 20);

    [LongFact]
    public void Many_generated_histories_are_decided_like_the_reference_and_equal_a_recount() => Run(Random.Shared.Next(1 << 30), count: 500);

    private void Run(int first, int count)
    {
        HashSet<string> seen = [];
        foreach (var seed in SpecEnvironment.Seed is { } given ? [given] : Enumerable.Range(first, count))
        {
            output.WriteLine($"seed {seed}");
            new History(new Random(seed), seen).Run(steps: 400);
        }

        Assert.True(SpecEnvironment.Seed is not null || seen.IsSupersetOf([nameof(PutRequest), nameof(TxnRequest), "corruption"]), $"only {string.Join(", ", seen)} failed");
    }

    private sealed class History(Random random, HashSet<string> failures)
    {
        private readonly QuotaModel _model = new();
        private readonly RottingStorage _disk = new();
        private readonly AppliedStore _standby = new();
        private readonly List<LogEntry> _log = [];
        private readonly Queue<RaftCommand> _planned = [];
        private AppliedStore _member = new();
        private CheckpointManifest? _checkpoint;

        public void Run(int steps)
        {
            var rotting = new Applier(leases => new MvccStore(_disk, leases, new() { SegmentCapacity = 300 }), AppliedStore.EmptyState, RaftConfiguration.Empty, static _ => true);
            Follow(new StandbyRequest.Source(1, 1), new StandbyRequest.Stage(1, 1, 0, []), new StandbyRequest.Commit(1, 0, 1, -1));
            for (var step = 0; step < steps; step++)
            {
                var command = _planned.TryDequeue(out var planned) ? planned : Command();
                var exceeded = _model.Apply(command);
                _log.Add(_member.EntryOf(command));
                var batch = _member.Apply(command);
                ApplyCorrupted(rotting, _log[^1]);
                foreach (var outcome in (Outcome[])[batch.Outcomes.Single(), rotting.Publish(_member.Index, AppliedStore.Term).Outcomes.Single()])
                {
                    Assert.True(exceeded.Count == 0 ? outcome.Error == EtcdError.None : exceeded.Contains(outcome.Reason!), $"step {step}: {outcome}, expected [{string.Join(", ", exceeded)}]");
                }

                failures.UnionWith(exceeded.Select(_ => command.GetType().Name));
                Copy(batch);
                MaybeRestart();
                Assert.Equal(_model.Quotas.Values, _member.Store.Quotas.Limits);
                Assert.Equal((rotting.StateDigest, rotting.Store.HistoryHash), (_member.Applier.StateDigest, _member.Store.HistoryHash));
                Array.ForEach([_member.Applier, rotting, _standby.Applier], Check);
            }
        }

        private void Check(Applier applier)
        {
            applier.Store.CompactSlice(random.Next(6));
            applier.Store.RewriteSlice(random.Next(1, 6));
            var view = applier.Publish(_member.Index, AppliedStore.Term).View;
            Assert.Null(QuotaModel.Miscounted(view));
            Assert.Equal(
                _model.Keys.Select(static key => (key.Key, key.Value.Length)),
                view.Range(new() { Key = "\0", RangeEnd = "\0" }).Kvs.Select(static kv => ((Bytes)KeyValue.ParseKey(kv.Span).ToArray(), KeyValue.Parse(kv.Span).Value.Length)));
        }

        private void ApplyCorrupted(Applier applier, LogEntry entry)
        {
            _disk.RotLastRecords();
            try
            {
                applier.Apply(entry);
                _disk.Heal();
            }
            catch (SegmentCorruptedException)
            {
                failures.Add("corruption");
                _disk.Heal();
                applier.Apply(entry);
            }
        }

        private void MaybeRestart()
        {
            _checkpoint = _checkpoint is null || random.Next(30) == 0 ? _member.Checkpoint() : _checkpoint;
            if (random.Next(30) == 0)
            {
                _member = new AppliedStore(_member.Storage.Crash(), _checkpoint);
                _log[(int)_checkpoint.Index..].ForEach(entry => _member.Apply(entry));
            }
        }

        private void Copy(AppliedBatch batch)
        {
            var view = batch.View;
            ImmutableArray<SourceRecord> records = [.. batch.Changes.Select(static change => new SourceRecord(change.Revision, change.IsTombstone, change.Record))];
            if (records.IsEmpty)
            {
                Follow(new StandbyRequest.Compact(view.CompactRevision), new StandbyRequest.Quotas(0, [.. _model.Quotas.Keys.Select(static prefix => new PrefixQuota(prefix, 1, 1))]));
            }
            else if (random.Next(2) == 0)
            {
                Follow(new StandbyRequest.Append(records));
            }
            else
            {
                Follow(new StandbyRequest.Stage(1, view.Revision - 1, 0, records), new StandbyRequest.Commit(1, records.Length, view.Revision, view.CompactRevision));
            }
        }

        private void Follow(params RaftCommand[] commands) => Assert.All(_standby.Apply(commands).Outcomes, static outcome => Assert.Equal(EtcdError.None, outcome.Error));

        private RaftCommand Command() => (random.Next(30), new LeaseId(random.Next(1, 3)), _member.Store) switch
        {
            (0 or 1, _, _) => new QuotaRequest.SetQuota(new(Key(2), random.Next(2) * random.Next(700), random.Next(2) * random.Next(8))),
            (2 or 3, _, _) => new QuotaRequest.DeleteQuota(Key(2)),
            (4, var lease, _) => _member.Applier.Exists(lease) ? new LeaseRevokeRequest(lease, AppliedStore.Term) : new LeaseGrantRequest(lease, 5),
            (5, _, var store) when store.CompactRevision < store.Revision => new CompactionRequest(random.NextInt64(store.CompactRevision, store.Revision) + 1),
            (6, _, _) => Delete(),
            (7 or 8, _, _) => LimitAtNextTxn(),
            (var kind, _, _) => kind < 19 ? Put() : Valid(() => Txn(depth: 2)),
        };

        // Under a random limit, a miscounted transaction mostly gets the right decision. This one fits exactly, or exceeds it by a byte.
        private QuotaRequest.SetQuota LimitAtNextTxn()
        {
            var prefix = Key(1);
            var large = new PutRequest(prefix + "c", new byte[random.Next(2000)]);
            Bytes[] live = [.. _model.Keys.Keys.Where(key => key.Span[0] == prefix[0] && key != large.Key)];
            var kept = live.Take(1).Select(static key => new PutRequest(key, "", IgnoreValue: true));
            var deleted = live.Skip(1).Take(1).Select(static key => new DeleteRangeRequest(key));
            var txn = Valid(() => new([], [Delete(), Delete(), Delete(), .. deleted, .. kept, .. Branch(depth: 1), .. deleted, large], []));
            _planned.Enqueue(txn);
            return new(new(prefix, BytesMax: _model.BytesAfter(txn, prefix) - random.Next(2)));
        }

        private string Key(int lengthMax = 3) => new(random.GetItems<char>("ab/", random.Next(1, lengthMax + 1)));

        private PutRequest Put()
        {
            var (key, lease) = (Key(), new LeaseId(random.Next(1, 5)));
            var keepsValue = _model.Keys.ContainsKey(key) && random.Next(2) == 0;
            return new(key, new byte[keepsValue ? 0 : 50 * random.Next(4)], _member.Applier.Exists(lease) ? lease : default, IgnoreValue: keepsValue);
        }

        private DeleteRangeRequest Delete() => new(Key(), random.GetItems<string>(["", "", "", Key(), Key(), "\0"], 1)[0]);

        private static TxnRequest Valid(Func<TxnRequest> generate)
        {
            var txn = generate();
            return Record.Exception(() => RequestValidation.Check(txn, 128)) is null ? txn : Valid(generate);
        }

        private TxnRequest Txn(int depth) => new([new Compare(CompareResult.Greater, CompareTarget.Version, Key())], Branch(depth), Branch(depth));

        private ImmutableArray<RequestOp> Branch(int depth) =>
        [
            .. Enumerable.Range(0, random.Next(1, 5)).Select(RequestOp (_) => random.Next(6) switch
            {
                0 when depth > 0 => Txn(depth - 1),
                1 or 2 => Delete(),
                _ => Put(),
            }),
        ];
    }
}
