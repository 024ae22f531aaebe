using System.Collections.Immutable;
using System.Text.Json;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Serialization;
using ActorEtcd.Wire;

namespace ActorEtcd.Persistence.EtcdData;

/// <summary>The membership of an etcd cluster at one log index. Invalid changes have no effect, as in etcd.</summary>
internal sealed record EtcdMembership(RaftConfiguration Configuration, ImmutableSortedDictionary<MemberId, Member> Members)
{
    private const int AddVoter = 0;
    private const int Remove = 1;
    private const int Update = 2;
    private const int AddLearner = 3;

    public static readonly EtcdMembership Empty = new(RaftConfiguration.Empty, ImmutableSortedDictionary<MemberId, Member>.Empty);

    /// <summary>The ids of removed members, which are never reused.</summary>
    public ImmutableSortedSet<MemberId> Removed { get; init; } = [];

    public static EtcdMembership Of(RaftConfiguration configuration, IEnumerable<Member> members)
        => new(configuration, members.Where(m => configuration.Contains(m.Id)).ToImmutableSortedDictionary(static m => m.Id, static m => m));

    /// <summary>The membership after a configuration change of etcd's server was applied.</summary>
    /// <exception cref="EtcdDataException">The entry is not a change that etcd's server makes.</exception>
    public EtcdMembership Apply(EtcdLogEntry entry)
    {
        if (entry.Type != EtcdEntryType.ConfChange)
        {
            throw new EtcdDataException($"entry {entry.Index} of the write-ahead log is a joint configuration change, which etcd's server never makes");
        }

        try
        {
            var (type, id, context) = Parse(entry.Data);
            return type switch
            {
                AddVoter or AddLearner => Add(id, EtcdMemberJson.ParseMember(context), isLearner: type == AddLearner),
                Remove => With(id, ConfigurationChangeKind.RemoveMember) with
                {
                    Members = Members.Remove(id),
                    Removed = Removed.Add(id),
                },
                Update when Members.TryGetValue(id, out var member) => this with
                {
                    Members = Members.SetItem(id, member with { PeerUrls = EtcdMemberJson.ParseMember(context).Member.PeerUrls }),
                },
                _ => this,
            };
        }
        catch (Exception wrong) when (wrong is MalformedMessageException or JsonException)
        {
            throw new EtcdDataException($"entry {entry.Index} of the write-ahead log is not a valid membership change: {wrong.Message}", wrong);
        }
    }

    /// <summary>The membership after a member has published its name and client URLs.</summary>
    /// <exception cref="EtcdDataException">The attributes are malformed.</exception>
    public EtcdMembership SetAttributes(EtcdMemberAttributes attributes)
    {
        try
        {
            return Members.TryGetValue(attributes.Id, out var member)
                ? this with { Members = Members.SetItem(attributes.Id, EtcdMemberJson.WithAttributes(member, attributes.Json)) }
                : this;
        }
        catch (JsonException wrong)
        {
            throw new EtcdDataException($"the attributes of member {attributes.Id} cannot be read: {wrong.Message}", wrong);
        }
    }

    /// <summary>
    /// Completes the membership from the database: missing names and client URLs, and removed
    /// members.
    /// </summary>
    public EtcdMembership CompletedBy(EtcdDatabase database)
    {
        var members = Members;
        foreach (var other in database.Members)
        {
            if (members.TryGetValue(other.Id, out var member) && member.Name.Length == 0)
            {
                members = members.SetItem(other.Id, member with { Name = other.Name, ClientUrls = other.ClientUrls });
            }
        }

        return this with { Members = members, Removed = Removed.Union(database.RemovedMembers).Except(members.Keys) };
    }

    private EtcdMembership Add(MemberId id, (Member Member, bool IsPromotion) context, bool isLearner)
    {
        var kind = isLearner ? ConfigurationChangeKind.AddLearner : ConfigurationChangeKind.AddVoter;
        if (context.IsPromotion)
        {
            return Members.TryGetValue(id, out var learner) && learner.IsLearner
                ? With(id, kind) with { Members = Members.SetItem(id, learner with { IsLearner = false }) }
                : this;
        }

        return Members.ContainsKey(id) || Removed.Contains(id)
            ? this
            : With(id, kind) with { Members = Members.Add(id, context.Member with { Id = id, IsLearner = isLearner }) };
    }

    private EtcdMembership With(MemberId id, ConfigurationChangeKind kind) => this with
    {
        Configuration = ConfigurationTransition.Apply(Configuration, new ConfigurationChange(kind, id, Bytes.Empty)),
    };

    private static (int Type, MemberId Id, ReadOnlyMemory<byte> Context) Parse(ReadOnlyMemory<byte> bytes)
    {
        var change = StrictParser.Parse<Protos.WalConfChange>(bytes);
        return change.Type is >= AddVoter and <= AddLearner
            ? (change.Type, new MemberId(change.Member), change.Context.Memory)
            : throw new MalformedMessageException($"unknown change type {change.Type}");
    }
}
