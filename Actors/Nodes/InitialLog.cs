using System.Collections.Immutable;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;

namespace ActorEtcd.Nodes;

/// <summary>
/// Prepares the log before Raft starts. As in etcd, the initial members are log entries, so any replay from the beginning produces the
/// same member list.
/// </summary>
internal static class InitialLog
{
    /// <summary>The term of the entries that no leader proposed.</summary>
    public const long Term = 1;

    /// <summary>The entries that add the initial members, in order of their ids.</summary>
    public static ImmutableArray<LogEntry> EntriesOf(IEnumerable<Member> members)
        => Changes(0, Term, members.OrderBy(static member => member.Id).Select(static member => new MemberChange.Add(member, 0)));

    /// <summary>The replayed log, or the bootstrap entries if it is empty, with <c>--force-new-cluster</c> applied.</summary>
    public static LogRecovered Prepare(LogRecovered recovered, EtcdSettings settings)
    {
        if (recovered is { Manifest: null, Entries.IsEmpty: true } && !settings.BootstrapEntries.IsEmpty)
        {
            recovered = recovered with
            {
                Term = Math.Max(recovered.Term, Term),
                Entries = settings.BootstrapEntries,
                CommitIndex = settings.BootstrapEntries[^1].Index,
            };
        }

        return settings.ForceNewCluster ? CutDown(recovered, settings) : recovered;
    }

    /// <summary>Whether the member belongs to the cluster once this log is committed, so that it can remove the others.</summary>
    public static bool CanForce(LogRecovered recovered, MemberId self) => Settle(recovered, self, RaftConfiguration.Empty).Configuration.Contains(self);

    public static bool UsesArbiter(LogRecovered recovered, MemberId self) =>
        !Settle(recovered, self, RaftConfiguration.Empty).Configuration.Epoch.IsNone;

    /// <summary>The log as a forced member commits it, and the configuration at its end.</summary>
    private static (LogRecovered Log, RaftConfiguration Configuration) Settle(LogRecovered recovered, MemberId self, RaftConfiguration initial)
    {
        var configuration = recovered.Manifest?.Configuration ?? initial;
        foreach (var entry in recovered.Entries.Where(static entry => entry.Kind == EntryKind.ConfigurationChange))
        {
            var next = ConfigurationTransition.Apply(configuration, entry);
            if (entry.Index > recovered.CommitIndex && configuration.Contains(self) && !next.Contains(self))
            {
                // Committing its own pending removal would leave the cluster without a member.
                var blank = new LogEntry(entry.Index, entry.Term, EntryKind.NoOp, default);
                recovered = recovered with { Entries = recovered.Entries.SetItem((int)(entry.Index - recovered.BaseIndex - 1), blank) };
            }
            else
            {
                configuration = next;
            }
        }

        return (recovered, configuration);
    }

    /// <summary>
    /// Whether another member may have committed entries that this log lacks. A removal counts only once it is known
    /// to be committed, as those of an earlier forced start are.
    /// </summary>
    private static bool HadOtherVoters(LogRecovered recovered, MemberId self, RaftConfiguration initial)
    {
        var configuration = recovered.Manifest?.Configuration ?? initial;
        foreach (var entry in recovered.Entries.Where(static entry => entry.Kind == EntryKind.ConfigurationChange))
        {
            if (entry.Index > recovered.CommitIndex && HasOther(configuration))
            {
                return true;
            }

            configuration = ConfigurationTransition.Apply(configuration, entry);
        }

        return HasOther(configuration);

        bool HasOther(RaftConfiguration group) => group.Voters.Any(voter => voter != self);
    }

    /// <summary>
    /// Commits the whole log, raises the revision if writes may be lost, and removes all other members. The caller
    /// stores the new entries in one write, so a crash leaves all of them or none.
    /// </summary>
    private static LogRecovered CutDown(LogRecovered replayed, EtcdSettings settings)
    {
        var self = settings.Raft.Id;
        var (recovered, configuration) = Settle(replayed, self, settings.Raft.InitialConfiguration);
        var term = Math.Max(recovered.Term, Term);
        var entries = recovered.Entries;
        if (settings.RevisionBump > 0 && HadOtherVoters(replayed, self, settings.Raft.InitialConfiguration))
        {
            var bump = CommandCodec.Encode(requestId: 0, new BumpRequest(settings.RevisionBump, RaisesV2: true));
            entries = entries.Add(new(recovered.BaseIndex + entries.Length + 1, term, EntryKind.Command, bump));
        }

        var changes = configuration.Members.Where(id => id != self).Select(static id => (MemberChange)new MemberChange.Remove(id));
        if (configuration.IsLearner(self))
        {
            changes = changes.Prepend(new MemberChange.Promote(self));
        }

        entries = entries.AddRange(Changes(recovered.BaseIndex + entries.Length, term, changes));
        return recovered with { Term = term, Entries = entries, CommitIndex = recovered.BaseIndex + entries.Length };
    }

    private static ImmutableArray<LogEntry> Changes(long lastIndex, long term, IEnumerable<MemberChange> changes) =>
    [
        .. changes.Select((change, i) => new LogEntry(
            lastIndex + 1 + i,
            term,
            EntryKind.ConfigurationChange,
            ConfigurationChangeCodec.Encode(change.ToConfigurationChange(requestId: 0)))),
    ];
}
