using System.Text.Json;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Messages;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Backup.Oracle;

/// <summary>Runs generated months twice, once with the headers and therefore the retention of release 0.5.0.</summary>
public sealed class BackupSizeSpec(ITestOutputHelper output)
{
    private const int Weeks = 40;
    private const int KeptWeeks = 12;

    [Fact]
    [Trait("Category", "Extended")]
    public async Task Member_that_restarts_weekly_keeps_only_twelve_states_more_than_release_0_5_0()
    {
        var first = SpecEnvironment.NextSeed();
        for (var seed = first; seed < first + SpecEnvironment.Length(brief: 1, full: 12); seed++)
        {
            output.WriteLine($"ACTOR_ETCD_SPECS_SEED={seed}");
            var (old, _) = await RunAsync(seed, isRelease050: true);
            var (rig, stops) = await RunAsync(seed, isRelease050: false);

            // A state is a base and a run on each side of the restart. One more may be waiting for the next pass.
            var stateBytes = 2 * BytesOf(old) / old.Target.Names(ObjectNames.BaseSuffix).Length;
            output.WriteLine($"{BytesOf(rig)} bytes, and {BytesOf(old)} in 0.5.0; at most {stateBytes} for a state");
            Assert.InRange(BytesOf(rig) - BytesOf(old), 1, (KeptWeeks + 1) * stateBytes);

            await rig.AssertRestorableAsync();
            List<long> kept = [];
            foreach (var start in (await BackupCatalog.ReadAsync(rig.Archive, default)).ColdStarts)
            {
                var attempt = await RestoreAttempt.RunAsync(rig.Archive, start.TimelineBefore(), RestoreTarget.Latest);
                Assert.Equal(rig.History[start.Last.Index].Position, attempt.State?.Position);
                kept.Add(start.Last.Revision);
            }

            Assert.Equal(stops.TakeLast(KeptWeeks), kept.Distinct());
        }
    }

    private static int BytesOf(BackupRig rig) => rig.Target.Objects.Values.Sum(static stored => stored.Length);

    private static async Task<(BackupRig Rig, List<long> Stops)> RunAsync(int seed, bool isRelease050)
    {
        var random = new Random(seed);
        var retention = TimeSpan.FromHours(random.Next(1, 169));
        var rig = new BackupRig { Ids = new Random(seed), Retention = retention, ObjectBytes = 1 << 20 }.Start();
        rig.Target.Rewrite = isRelease050 ? WithoutColdStart : null;
        var (bases, changesHost) = (2 + (seed % 4), random.Next(2) == 0);
        List<long> stops = [];
        for (var week = 0; week < Weeks; week++)
        {
            await WriteForWeekAsync();
            stops.Add(rig.Leader.Position.Revision);
            await rig.Leader.StopAsync(isGraceful: random.Next(2) == 0);
            rig.Host = changesHost ? $"container{week}" : null;
            rig.Leader.Start();
            rig.Elect(0);
            await rig.RunAsync(2);
        }

        await WriteForWeekAsync();
        return (rig, stops);

        async Task WriteForWeekAsync()
        {
            for (var step = 0; step < bases; step++)
            {
                rig.Clock.Advance(TimeSpan.FromDays(7) / bases);
                rig.Put(random.Next(5, 10));
                rig.Commit(new CompactionRequest(rig.Leader.Position.Revision));
                rig.Leader.Defragment();
                await rig.RunAsync(3);
            }
        }

        byte[] WithoutColdStart(string name, byte[] stored)
        {
            if (!name.EndsWith(ObjectNames.HeaderSuffix, StringComparison.Ordinal))
            {
                return stored;
            }

            var type = ArchiveJson.Default.RunHeader;
            var header = JsonSerializer.Deserialize(ObjectCodec.Decode(name, [.. stored], null), type)!;
            return rig.Archive.Encode(name, header with { ColdStartTerm = null }, type);
        }
    }
}
