using ActorEtcd.Messages;
using ActorEtcd.Persistence.Segments;
using ActorEtcd.Specs.Actors.Store;
using ActorEtcd.Specs.Support;
using ActorEtcd.Store;
using Xunit;

namespace ActorEtcd.Specs.Persistence.Actors.Store;

/// <summary>Rewriting segments must not separate a put from the tombstone that deletes it.</summary>
public sealed class DeletedKeysSpec : IDisposable
{
    private static readonly StoreSettings Small = new() { SegmentCapacity = 1000 };

    private readonly TempDir _dir = new();
    private readonly FileSegmentStorage _storage;
    private MvccStore _store;

    public DeletedKeysSpec()
    {
        _storage = new FileSegmentStorage(_dir.Path, static _ => { });
        _store = new MvccStore(_storage, new AllLeases(), Small);
    }

    public void Dispose() => _dir.Dispose();

    [Fact]
    public void Key_deleted_from_a_mostly_live_segment_stays_deleted_after_compaction_and_restart()
    {
        Put(100, static i => $"cold/{i}");
        Put(100, static _ => "hot");
        Delete("cold/0");
        Put(100, static _ => "hot");
        CompactFully();
        Restart();

        Assert.False(_store.View.TryGet(Bytes.FromUtf8("cold/0"), 0, out _));
    }

    [Fact]
    public void Tombstones_behind_a_mostly_live_segment_do_not_accumulate()
    {
        Put(100, static i => $"cold/{i}");
        Delete("cold/0");
        for (var round = 0; round < 2000; round++)
        {
            Put(1, _ => $"lock/{round}");
            Delete($"lock/{round}");
            CompactFully();
        }

        Assert.InRange(_store.Size.TotalBytes, 0, 2 * _store.Size.LiveBytes);
    }

    [Fact]
    public void Restart_at_any_point_of_compaction_and_rewriting_keeps_the_same_keys()
    {
        var seed = SpecEnvironment.NextSeed();
        var random = new Random(seed);
        for (var step = 0; step < 6000; step++)
        {
            switch (random.Next(100))
            {
                case < 3: Put(20, _ => $"cold/{random.Next(1000)}"); break;
                case < 30: Put(5, _ => $"hot/{random.Next(5)}"); break;
                case < 45: Delete(random.Next(2) == 0 ? $"hot/{random.Next(5)}" : $"cold/{random.Next(1000)}"); break;
                case < 50 when _store.Revision > _store.CompactRevision: _store.Compact(_store.Revision); break;
                case < 70: _store.CompactSlice(random.Next(1, 200)); break;
                case < 99: _store.RewriteSlice(random.Next(1, 100), durableUpTo: random.Next(4) == 0 ? step / 10 : 0); break;
                default:
                    var before = _store.Publish(1, 1).View;
                    Restart();
                    Assert.True((before.KeyCount, before.HashKv(0)) == (_store.View.KeyCount, _store.View.HashKv(0)), $"seed {seed}, step {step}");
                    break;
            }
        }
    }

    private void Put(int count, Func<int, string> key)
    {
        for (var i = 0; i < count; i++)
        {
            _store.Put(new PutRequest(Bytes.FromUtf8(key(i)), Bytes.FromUtf8("value"), LeaseId.None));
        }
    }

    private void Delete(string key) => _store.DeleteKeys([Bytes.FromUtf8(key)]);

    private void CompactFully()
    {
        _store.Compact(_store.Revision);
        while (_store.CompactSlice(100) || _store.RewriteSlice(100))
        {
        }
    }

    private void Restart() => _store = MvccStore.Recover(_storage, new AllLeases(), Small, _storage.Flush(_store.Capture()), 1, 1);
}
