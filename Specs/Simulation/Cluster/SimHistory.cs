using System.Collections.Immutable;
using System.Text;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using ActorEtcd.Watch;

namespace ActorEtcd.Specs.Simulation.Cluster;

/// <summary>
/// The changes of each revision, on which all members and clients must agree. Every response is checked against this history and
/// against the responses that preceded its request.
/// </summary>
internal sealed class SimHistory(SimWorld world)
{
    /// <summary>What a forced start adds to the revision. Small, because the skipped ones are stored.</summary>
    public const long Bump = 50;

    /// <summary>A store that nothing was written to is at revision 1.</summary>
    private const long FirstRevision = 1;

    private readonly List<SimChange[]> _revisions = [[], []];
    private readonly Dictionary<string, List<SimChange>> _ofKey = [];
    private readonly Dictionary<string, long> _values = [];
    private readonly Dictionary<string, TimeSpan> _abandonedAt = [];
    private readonly Dictionary<SimMember, (int RunNumber, long Revision)> _members = [];

    /// <summary>The newest revision that any member has applied.</summary>
    public long Revision => _revisions.Count - 1;

    /// <summary>The highest revision returned in a linearizable response.</summary>
    public long Acknowledged { get; private set; } = FirstRevision;

    /// <summary>The revision that the forced start has skipped to; 0 if it has not.</summary>
    public long BumpedTo { get; private set; }

    public long Responses { get; private set; }

    /// <summary>Revisions come without gaps, but for one bump, and are the same on every member.</summary>
    public void Applied(SimMember member, EventsApplied applied)
    {
        ImmutableArray<WatchEvent> events = [.. WatchEvents.ByKey(applied.Changes).Select(WatchEvents.Of)];
        for (int start = 0; start < events.Length;)
        {
            long revision = events[start].Revision;
            int end = start;
            while (end < events.Length && events[end].Revision == revision)
            {
                end++;
            }

            bool isBump = events[start].Key.IsEmpty;
            SimChange[] changes = isBump ? [] : [.. events[start..end].Select(ChangeOf)];
            var (runNumber, last) = _members.GetValueOrDefault(member);
            world.Check(
                runNumber != member.RunNumber || revision == last + (isBump ? Bump : 1),
                $"member {member.Number + 1}: revision {revision} is applied after {last}");
            if (isBump && revision != BumpedTo)
            {
                world.Check(
                    BumpedTo == 0 && revision == Revision + Bump,
                    $"member {member.Number + 1}: a bump from {Revision} to {revision}, after one to {BumpedTo}");
                BumpedTo = revision;
                _revisions.AddRange(Enumerable.Repeat<SimChange[]>([], (int)Bump));
            }

            _members[member] = (member.RunNumber, revision);
            Take(member, revision, changes);
            start = end;
        }
    }

    /// <summary>A checkpoint took the member's store to the revision.</summary>
    public void Replaced(SimMember member, long revision)
    {
        world.Check(revision <= Revision, $"member {member.Number + 1}: a checkpoint at revision {revision}, applied were {Revision}");
        _members[member] = (member.RunNumber, revision);
    }

    public IReadOnlyList<SimChange> At(long revision) => revision < _revisions.Count ? _revisions[(int)revision] : [];

    public long ValueBytesAfter(long revision) =>
        _revisions.Skip((int)revision + 1).Sum(static changes => changes.Sum(static change => change.Value.Length));

    /// <summary>The newest change of the key up to a revision; null when there is none.</summary>
    public SimChange? Find(string key, long revision)
    {
        if (!_ofKey.TryGetValue(key, out List<SimChange>? changes))
        {
            return null;
        }

        int index = changes.Count - 1;
        while (index >= 0 && changes[index].Revision > revision)
        {
            index--;
        }

        return index < 0 ? null : changes[index];
    }

    /// <summary>The value that was written last up to a revision; null when none was.</summary>
    public string? NewestValue(long revision)
    {
        for (long at = Math.Min(revision, Revision); at > FirstRevision; at--)
        {
            if (At(at).FirstOrDefault(static change => !change.IsDelete) is { } change)
            {
                return change.Value;
            }
        }

        return null;
    }

    public void PutCompleted(long acknowledgedBefore, long revision, string key, string value)
    {
        CheckRevision(acknowledgedBefore + 1, revision, $"put {key}");
        world.Check(
            At(revision).Any(change => change.Key == key && change.Value == value),
            $"the put of {value} to {key} returned revision {revision}, which holds {Text(At(revision))}");
    }

    /// <summary>The client no longer waits for its put. A proposal that is under way may still take effect.</summary>
    public void PutAbandoned(string value) => _abandonedAt[value] = world.Now;

    /// <summary>The member's request batcher hands these commands to Raft now.</summary>
    public void Proposed(SimMember member, ImmutableArray<ReadOnlyMemory<byte>> payloads)
    {
        foreach (PutRequest put in payloads.Select(static payload => CommandCodec.Decode(payload).Command).OfType<PutRequest>())
        {
            if (_abandonedAt.TryGetValue(put.Value.ToString(), out TimeSpan leftAt))
            {
                world.Fail($"member {member.Number + 1}: the put of {put.Value} is proposed {world.Now - leftAt} after its caller left");
            }
        }
    }

    public void DeleteCompleted(long acknowledgedBefore, DeleteRangeResult result, string key)
    {
        CheckRevision(result.Deleted > 0 ? acknowledgedBefore + 1 : acknowledgedBefore, result.Revision, $"delete {key}");
        world.Check(
            Find(key, result.Revision) is null or { IsDelete: true },
            $"{key} was deleted at {result.Revision}, where it holds {Find(key, result.Revision)}");
    }

    /// <summary>A transaction that writes if the key's mod revision is as expected, and reads it otherwise.</summary>
    public void SwapCompleted(long acknowledgedBefore, TxnResult result, string key, long expected)
    {
        CheckRevision(result.Succeeded ? acknowledgedBefore + 1 : acknowledgedBefore, result.Revision, $"swap {key}");
        SimChange? before = Find(key, result.Succeeded ? result.Revision - 1 : result.Revision);
        long modRevision = before is null or { IsDelete: true } ? 0 : before.Revision;
        world.Check(
            result.Succeeded == (modRevision == expected),
            $"the transaction at {result.Revision} expected {key} at {expected} and said {result.Succeeded}, it was at {modRevision}");
    }

    public void ReadCompleted(long acknowledgedBefore, RangeResult result, bool isSerializable, string what)
    {
        if (!isSerializable)
        {
            CheckRevision(acknowledgedBefore, result.Revision, what);
        }

        Responses++;
        world.Check(result.Revision <= Revision, $"a {what} reports revision {result.Revision}, applied were {Revision}");
        int found = 0;
        foreach (ReadOnlyMemory<byte> record in result.Kvs)
        {
            KeyValue kv = KeyValue.Parse(record.Span);
            string key = Encoding.UTF8.GetString(kv.Key);
            SimChange? change = Find(key, result.Revision);
            found++;
            world.Check(
                change is { IsDelete: false } && change.Crc == Crc32C.Compute(record.Span),
                $"a {what} at {result.Revision} has {key} of {kv.ModRevision}, history has {change}");
        }

        int expected = _ofKey.Keys.Count(key => Find(key, result.Revision) is { IsDelete: false });
        world.Check(found == expected, $"a {what} at {result.Revision} has {found} keys, history has {expected}");
    }

    private void CheckRevision(long atLeast, long revision, string what)
    {
        Responses++;
        world.Check(
            revision >= atLeast, $"{what} returned revision {revision}, at least {atLeast} was due: the response is not linearizable");
        Acknowledged = Math.Max(Acknowledged, revision);
    }

    private void Take(SimMember member, long revision, SimChange[] changes)
    {
        if (revision <= Revision)
        {
            world.Check(
                changes.AsSpan().SequenceEqual(At(revision).ToArray()),
                $"member {member.Number + 1}: revision {revision} is {Text(changes)}, another member has {Text(At(revision))}");
            return;
        }

        world.Check(revision == Revision + 1, $"member {member.Number + 1}: revision {revision} comes after {Revision}");
        _revisions.Add(changes);
        foreach (SimChange change in changes)
        {
            if (!_ofKey.TryGetValue(change.Key, out List<SimChange>? ofKey))
            {
                _ofKey.Add(change.Key, ofKey = []);
            }

            ofKey.Add(change);
            if (!change.IsDelete)
            {
                world.Check(
                    _values.TryAdd(change.Value, revision),
                    $"the put of {change.Value} was applied at {_values.GetValueOrDefault(change.Value)} and again at {revision}");
                world.Admission.TookEffect(revision, change.Value);
            }
        }
    }

    private static SimChange ChangeOf(WatchEvent e)
    {
        KeyValue kv = KeyValue.Parse(e.Kv.Span);
        return new SimChange(
            e.Revision, e.Key.ToString(), e.IsDelete, Encoding.UTF8.GetString(kv.Value), kv.Lease.Value, Crc32C.Compute(e.Kv.Span));
    }

    private static string Text(IEnumerable<SimChange> changes) => $"[{string.Join(", ", changes)}]";
}
