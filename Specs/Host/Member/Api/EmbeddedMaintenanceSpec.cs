using System.Diagnostics.Metrics;
using ActorEtcd.Client;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Api;

public sealed class EmbeddedMaintenanceSpec
{
    [Fact]
    public async Task Member_reports_its_gauges_until_it_terminates()
    {
        using var data = new TempDir();
        string system;
        await using (var instance = await Instance.StartAsync(etcd =>
            (etcd.DataDirectory, etcd.BackupUrl) = ($"{data.Path}/data", $"file://{data.Path}/backup")))
        {
            system = instance.System.Name;
            await instance.Etcd.PutAsync("a", new byte[100_000]);

            var gauges = GaugesOf(system);

            Assert.Equal((1d, 1d, 2d), (gauges["has_leader"], gauges["is_leader"], gauges["quota"] / (1 << 30)));
            Assert.InRange(gauges["size"], 100_000, 1_000_000);
            Assert.Contains("backup.age", gauges);
        }

        Assert.Empty(GaugesOf(system));
    }

    [Fact]
    public async Task Compaction_in_the_test_kit_can_lose_its_reply()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 1, seed: 1);
        var member = cluster.Members[0];
        var revision = await member.Etcd.PutAsync("a", "1");

        member.DropReplies(probability: 1);

        var failure = await Assert.ThrowsAsync<EtcdException>(() => member.Etcd.CompactAsync(revision));
        Assert.True(failure is { IsTransient: true, MayHaveBeenApplied: true });
        await EtcdContract.RefusedAsync(EtcdError.Compacted, () => member.Etcd.RangeAsync("a", revision: revision - 1));
    }

    [Theory]
    [InlineData(512)]
    [InlineData(512 + 32)]
    public async Task Snapshot_that_is_cut_off_or_damaged_leaves_no_file(int bytes)
    {
        using var folder = new TempDir();

        await EtcdContract.RefusedAsync(
            EtcdError.Corrupt, () => SavedSnapshot.SaveAsync($"{folder.Path}/s.db", write => write(new byte[bytes])));

        Assert.Empty(Directory.GetFiles(folder.Path));
    }

    private static Dictionary<string, double> GaugesOf(string system)
    {
        const string Prefix = "actoretcd.member.";
        Dictionary<string, double> gauges = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, self) =>
        {
            if (instrument.Meter.Name == EtcdTelemetry.MeterName && instrument.IsObservable)
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) =>
        {
            if (Equals(tags.ToArray().ToDictionary()["actoretcd.actor_system"], system))
            {
                gauges.Add(instrument.Name[Prefix.Length..], value);
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return gauges;
    }
}
