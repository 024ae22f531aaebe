using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Recovery;
using ActorEtcd.Specs.Actors.Raft;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Actors.Raft.CoreMember;

namespace ActorEtcd.Specs.Processes.Actors.Raft;

/// <summary>Gives the <see cref="PairRules"/> the states that Spin prints. state.pml explains the numbers.</summary>
public sealed class PairModelSpec
{
    private const int Missing = 255;

    private enum Mode
    {
        Follows,
        Leads,
        HasClaimed,
        Recovers,
        Doubts,
    }

    [Fact]
    public async Task Rules_decide_as_the_model_does_except_that_they_wait_for_every_change()
    {
        using var scratch = new TempDir();
        await using var spin = new ChildProcess(
            new ProcessStartInfo("spin") { WorkingDirectory = scratch.Path },
            ["-T", Path.Combine(Repository.Root, "Specs", "Model", "arbiter", "decisions.pml")]);
        Assert.Equal(0, await spin.ExitCodeAsync());

        string[] lines = [.. spin.Output.Where(static line => line.StartsWith("member ", StringComparison.Ordinal))];

        Assert.Equal(2268, lines.Length);
        Assert.All(lines, static line =>
            Compare([.. line.Split(' ')[1..].Select(static field => int.Parse(field, CultureInfo.InvariantCulture))]));
    }

    private static void Compare(int[] row)
    {
        var (entries, commit, applied, durable) = (row[1..3], row[3], row[4], row[5]);
        var s = StateOf(EpochOf(row[0]), entries, commit, applied, durable, (Mode)row[6]);
        Assert.Equal(
            (EpochOf(row[7]), row[8] == 1, row[9] == 1, row[10] == 1),
            (s.Pair.Epoch, s.Pair.IsHolder, PairRules.MayVouchFor(s, Second), PairRules.MayVouchFor(s, Third)));

        // The model waits only for the epoch's entry, so it covers all that the code does.
        var lastChange = Array.FindLastIndex(entries, static entry => entry != 0) + 1;
        var (isDurable, isApplied) = (lastChange <= durable, lastChange <= applied);
        foreach (var model in row[11..].Chunk(4))
        {
            var (name, record) = (s.Pair.Epoch.Record, RecordOf(model[0]));
            s.Pair.Sighting = (name, record);
            var claim = new ArbiterCall.Swap(name, ArbiterRecord.Closed, new(record?.Epoch ?? 0, Me));

            // A holder repeats its claim only at a restored arbiter, and gains nothing by it.
            var claims = !s.Pair.IsHolder && PairRules.Claim(s) is not null;
            Assert.Equal((record, model[1] == 1 && isDurable), (record, claims));
            Assert.Equal((record, model[2] == 1 && isApplied), (record, PairRules.Open(s) is not null));
            Assert.Equal(model[3] == 1 && isDurable && applied == commit, PairRules.Grants(s, claim, claim.Next));
        }
    }

    private static RaftState StateOf(ArbiterEpoch first, int[] entries, int commit, int applied, int durable, Mode mode)
    {
        var pair = RaftConfiguration.OfVoters(Me, Second) with { Epoch = first };
        var s = new RaftState(new RaftSettings { Id = Me, InitialConfiguration = pair }, LogRecovered.Nothing);
        s.Log.Append([.. entries.Select(EntryOf)]);
        s.Log.DurableTo(durable);
        s.Log.CommitTo(commit);
        s.Log.ApplyingTo(applied);
        s.Log.AppliedTo(applied);
        s.Configuration = entries.Take(applied).Select(EntryOf)
            .Where(static entry => entry.Kind == EntryKind.ConfigurationChange)
            .Aggregate(pair, ConfigurationTransition.Apply);
        s.Leading = mode is Mode.Follows or Mode.Recovers ? null : new CoreMember().Lead().State.Leading;
        s.Recovery = mode == Mode.Recovers ? new LogRecoveryState(Me, pair, 1) : null;
        s.Pair.IsHolder = mode == Mode.HasClaimed;
        s.Pair.Doubted = mode == Mode.Doubts ? new(s.Pair.Named) : [];
        PairRules.FollowLog(s);
        return s;
    }

    private static LogEntry EntryOf(int entry, int position)
    {
        var change = (entry / 32) switch
        {
            0 => null,
            1 => PairMember.Encoded(ConfigurationChangeKind.SetEpoch, Me, EpochOf(entry % 32)),
            2 => PairMember.Encoded(ConfigurationChangeKind.AddVoter, IdOf(entry % 32)),
            _ => PairMember.Encoded(ConfigurationChangeKind.RemoveMember, IdOf(entry % 32)),
        };
        return change is null ? Entry(position + 1, 1) : new(position + 1, 1, EntryKind.ConfigurationChange, change);
    }

    private static MemberId IdOf(int member) => new((ulong)member + 1);

    private static ArbiterEpoch EpochOf(int epoch) => epoch == 0 ? default : new((ulong)(epoch / 8) + 1, epoch % 8);

    private static ArbiterRecord? RecordOf(int record) =>
        record == Missing ? null : new(record / 8 % 8, record % 8 < 2 ? IdOf(record % 8) : MemberId.None);
}
