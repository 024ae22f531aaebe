using System.Collections.Immutable;
using ActorEtcd.Wire;

namespace ActorEtcd.Log;

/// <summary>Computes the next Raft configuration. It is deterministic, and an invalid change has no effect on any member.</summary>
internal static class ConfigurationTransition
{
    public static RaftConfiguration Apply(RaftConfiguration configuration, LogEntry entry)
    {
        try
        {
            return Apply(configuration, ConfigurationChangeCodec.Decode(entry.Data));
        }
        catch (MalformedMessageException)
        {
            return configuration;
        }
    }

    public static RaftConfiguration Apply(RaftConfiguration configuration, ConfigurationChange change)
    {
        if (change.Kind == ConfigurationChangeKind.SetEpoch)
        {
            return configuration.Voters.Length == 2 ? configuration with { Epoch = change.Epoch } : configuration;
        }

        var id = change.Member;
        var without = new RaftConfiguration(configuration.Voters.Remove(id), configuration.Learners.Remove(id));
        var next = change.Kind switch
        {
            ConfigurationChangeKind.AddVoter => without with { Voters = With(without.Voters, id) },
            ConfigurationChangeKind.AddLearner => without with { Learners = With(without.Learners, id) },
            ConfigurationChangeKind.RemoveMember => without,
            _ => configuration,
        };

        // An arbiter's record belongs to the two voters for which it was created.
        var keepsEpoch = !configuration.Epoch.IsNone && next.Voters.SequenceEqual(configuration.Voters);
        return next.Voters.IsEmpty ? configuration : keepsEpoch ? next with { Epoch = configuration.Epoch } : next;
    }

    private static ImmutableArray<MemberId> With(ImmutableArray<MemberId> members, MemberId id) => [.. members.Append(id).Order()];
}
