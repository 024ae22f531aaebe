using ActorEtcd.Apply;
using ActorEtcd.Host.Tools.Utl;
using ActorEtcd.Log;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.EtcdData;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Member.Standby.Histories;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Tools.Utl;

public sealed class KvHashOfFileSpec(ITestOutputHelper output) : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [Seeds(4)]
    public void File_has_the_hashes_and_keys_of_its_store_also_before_a_compaction_has_finished(int seed)
    {
        output.WriteLine($"seed {seed}");
        var (random, data) = (new Random(seed), new AppliedStore());
        List<ActorEtcd.Store.StoreRecord> history = [];
        for (var step = 0; step < 40; step++)
        {
            var (key, before) = ($"k{random.Next(4)}", data.Store.Revision);
            data.Apply(random.Next(8) switch
            {
                0 => new DeleteRangeRequest("k", "l"),
                1 => AppliedStore.Delete(key),
                2 => new CompactionRequest(random.NextInt64(1, before + 1)),
                _ => AppliedStore.Put(key, new string('v', random.Next(3000))),
            });

            var view = data.Store.View;
            var state = new CapturedState(view, data.Applier.CaptureState(), RaftConfiguration.Empty);
            history.AddRange(view.Events(before + 1, view.Revision));
            File.WriteAllBytes(_path, SimCluster.Export(state, step % 2 == 0 ? history : view.Records(), marker: 0));
            using var database = EtcdDatabase.Open(_path);

            Assert.Equal(view.KeyCount, SnapshotStatus.Of(database, new Version(3, 7)).TotalKeys);
            for (var revision = 0L; revision <= view.Revision + 1; revision++)
            {
                Assert.Equal(
                    OutcomeOf(() => view.HashKv(revision)), OutcomeOf(() => KvHashOfFile.Of(database, revision)));
            }
        }
    }

    private static object OutcomeOf(Func<object> hash)
    {
        try
        {
            return hash();
        }
        catch (EtcdException refusal)
        {
            return refusal.Error;
        }
    }
}
