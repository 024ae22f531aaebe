using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Nodes;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Host.Actors.Client;
using Xunit;

namespace ActorEtcd.Specs.Host.Actors.Nodes;

/// <summary>A forced start raises the revision if another voter may have had later writes.</summary>
public sealed class ForcedRevisionSpec : NodeSpecBase
{
    private const long Bump = BumpRequest.DefaultAmount;

    private static readonly MemberId Other = new(2);

    [Theory]
    [InlineData(false, Bump, Bump)]
    [InlineData(false, 0, 0)]
    [InlineData(true, Bump, 0)]
    public async Task Forced_member_raises_its_revision_once_if_it_had_a_voter(bool isLearner, long set, long raised)
    {
        Settings = Settings with { StrictReconfigurationCheck = false };
        var node = await StartAsync();
        await node.PutAsync(PutOf("kept", "v"));
        await node.MemberAddAsync(new(Other, "", ["http://127.0.0.1:2381"], []) { IsLearner = isLearner });

        // The flag stays for a second start, and the third replays both.
        foreach (var isForced in (bool[])[true, true, false])
        {
            Stop();
            Settings = Settings with { ForceNewCluster = isForced, RevisionBump = set };
            node = await StartAsync();
            Assert.Equal(["kept=v"], await ContentAsync(node));
            Assert.Equal((2 + raised, raised > 0), (node.View.Revision, node.View.CompactRevision == 2 + raised));
            Assert.InRange((long)node.V2.State.Index, raised, raised + 100);
            Assert.InRange((long)node.V2.State.History.First, raised, raised + 100);
        }

        Assert.Equal(3 + raised, (await node.PutAsync(PutOf("next", "v"))).Revision);
        Assert.Equal(raised > 0, node.Levels.InUse == BumpRequest.Level);
    }

    [Fact]
    public async Task Forced_start_that_cannot_lock_out_earlier_releases_stops_and_logs_nothing()
    {
        Settings = Settings with { StrictReconfigurationCheck = false };
        await (await StartAsync()).MemberAddAsync(new(Other, "", ["http://127.0.0.1:2381"], []));
        Stop();
        var intact = Settings with { ForceNewCluster = true, RevisionBump = 0 };
        var levels = new FeatureLevels(FeatureTable.Current, 1, static _ => throw new IOException("no space"));
        Settings = Settings with { ForceNewCluster = true, Peers = new(MemberTable.Of(7, [])) { Levels = levels } };

        var failure = await Record.ExceptionAsync(StartAsync);

        Assert.Contains("cannot record feature level", failure?.Message, StringComparison.Ordinal);
        Settings = intact;
        var node = await StartAsync();
        Assert.Empty(await ContentAsync(node));
        Assert.Equal(1, node.View.Revision);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Removed_voter_counts_until_its_removal_is_known_as_committed(long commitIndex, bool isRaised)
    {
        var removal = ConfigurationChangeCodec.Encode(new MemberChange.Remove(Other).ToConfigurationChange(0));
        var log = Pair().Add(new(3, 1, EntryKind.ConfigurationChange, removal));

        Assert.Equal(isRaised ? Bump : 0, BumpsOf(Force(log, commitIndex).Entries));
    }

    [Fact]
    public void Forced_start_that_is_cut_off_at_any_entry_and_repeated_has_raised_the_revision()
    {
        var forced = Force(Pair(), commitIndex: 2).Entries;

        for (var kept = 2; kept <= forced.Length; kept++)
        {
            Assert.InRange(BumpsOf(Force(forced[..kept], kept).Entries), Bump, 2 * Bump);
        }
    }

    [Theory]
    [InlineData(Bump, 2 + Bump)]
    [InlineData(-1, 2)]
    [InlineData(long.MaxValue, long.MaxValue / 2)]
    public void Bump_passes_an_alarm_and_neither_lowers_nor_overflows_the_revision(long amount, long revision)
    {
        var store = new AppliedStore();
        var alarm = new AlarmRequest(AlarmAction.Activate, Other, AlarmType.Corrupt);

        store.Apply(AppliedStore.Put("key", "v"), alarm, new BumpRequest(amount));

        Assert.Equal(revision, new AppliedStore(store.Storage, store.Checkpoint()).Store.Revision);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1001)]
    public void Bump_raises_the_v2_index_only_if_its_entry_says_so(bool raisesV2, ulong index)
    {
        var store = new AppliedStore();

        store.Apply(new BumpRequest(1000, raisesV2));

        var v2 = new AppliedStore(store.Storage, store.Checkpoint()).Applier.V2.State;
        Assert.Equal((index, index), (v2.Index, v2.History.First));
    }

    private static ImmutableArray<LogEntry> Pair() => InitialLog.EntriesOf(
        [new(Self, "", ["http://127.0.0.1:2380"], []), new(Other, "", ["http://127.0.0.1:2381"], [])]);

    private static long BumpsOf(ImmutableArray<LogEntry> log) =>
        log.Where(static entry => entry.Kind == EntryKind.Command).Sum(static one => CommandCodec.BumpOf(one.Data));

    private LogRecovered Force(ImmutableArray<LogEntry> log, long commitIndex) => InitialLog.Prepare(
        new LogRecovered(1, MemberId.None, null, log, commitIndex),
        Settings with
        {
            ForceNewCluster = true,
            Raft = Settings.Raft with { InitialConfiguration = RaftConfiguration.Empty },
        });
}
