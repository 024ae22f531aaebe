using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Conformance;

/// <summary>
/// The same random requests to a real etcd 3.4 and to the server under test: every response or error is equal.
/// ACTOR_ETCD_SPECS_SEED replays a run.
/// </summary>
public sealed class DifferentialSpec(ITestOutputHelper output)
{
    private const int RequestsPerRun = 1_500;
    private const int DefaultSeed = 1001;
    private const int PanicsMax = 10;
    private const int RequestsBetweenHashes = 25;

    [Theory]
    [InlineData(1)]
    [LongInlineData(2)]
    [LongInlineData(1001)]
    public Task Random_requests_sent_to_both_servers_get_equal_responses(int defaultSeed)
        => CompareAsync(defaultSeed, static async (seed, differential, _) =>
        {
            var generator = new RequestGenerator(seed, comparesHashes: false);
            for (int i = 0; i < RequestsPerRun && !differential.HasSeenEnough; i++)
            {
                await StepAsync(differential, generator);
            }

            return differential;
        });

    [Fact]
    public Task Store_hash_after_the_same_history_is_equal_at_every_revision()
        => CompareAsync(DefaultSeed, static async (seed, history, hashes) =>
        {
            var generator = new RequestGenerator(seed, comparesHashes: true);
            for (int i = 1; i <= RequestsPerRun && !hashes.HasSeenEnough; i++)
            {
                await StepAsync(history, generator);
                if (i % RequestsBetweenHashes == 0)
                {
                    long halfway = (generator.Compacted + generator.Revision) / 2;
                    await hashes.SendAsync(new HashKVRequest());
                    await hashes.SendAsync(new HashKVRequest { Revision = halfway });
                    await hashes.SendAsync(new HashKVRequest { Revision = generator.Revision + 1 });
                }
            }

            return hashes;
        });

    private static async Task StepAsync(Differential differential, RequestGenerator generator)
    {
        IMessage request = generator.Next();
        generator.Learn(request, await differential.SendAsync(request, generator));
    }

    /// <summary>
    /// etcd 3.4 panics on a transaction whose operation fails after its check has let it pass. If all responses were
    /// equal until then, new servers get the next seed.
    /// </summary>
    /// <param name="run">Gets a seed and two comparisons, and returns the one that must have no difference.</param>
    private async Task CompareAsync(int defaultSeed, Func<int, Differential, Differential, Task<Differential>> run)
    {
        foreach (int seed in Enumerable.Range(SpecEnvironment.NextSeed(defaultSeed), PanicsMax))
        {
            output.WriteLine($"seed {seed}");
            await using SingleServer etcd = await SingleServer.StartAsync(ServerKind.Etcd);
            await using SingleServer other = await SingleServer.StartAsync(SpecEnvironment.ServerUnderTest);
            var history = new Differential(etcd.Channel, other.Channel);
            Differential judged = await run(seed, history, new Differential(etcd.Channel, other.Channel));
            if (!judged.HasLostReference)
            {
                ReportOutcomes(judged);
                string reports = judged == history ? judged.Report : $"{history.Report}\n{judged.Report}";
                Assert.True(judged.Differences == 0, $"seed {seed}\n{reports}\n{other.Process.Log}");
                return;
            }

            await etcd.Process.WaitForExitAsync();
            Assert.Contains("panic: ", etcd.Process.Log, StringComparison.Ordinal);
        }

        Assert.Fail($"etcd has panicked with {PanicsMax} seeds in a row");
    }

    private void ReportOutcomes(Differential differential)
    {
        foreach ((string outcome, int count) in differential.Outcomes)
        {
            output.WriteLine($"{count,6} {outcome}");
        }
    }
}
