namespace ActorEtcd.Messages;

/// <summary>
/// Generates request ids that are unique across members and restarts (etcd: <c>pkg/idutil</c>): two bytes of the member id, the start
/// time in milliseconds, and a counter that overflows into the time. The rest of the member id offsets both.
/// </summary>
internal sealed class RequestIds
{
    private const int MemberShift = 48;
    private const int CounterBits = 8;
    private const ulong SuffixMask = (1UL << MemberShift) - 1;
    private readonly ulong _prefix;
    private readonly long _first;
    private long _suffix;

    /// <param name="member">This member.</param>
    /// <param name="startedAt">The start time of this run.</param>
    public RequestIds(MemberId member, DateTimeOffset startedAt)
    {
        _prefix = (member.Value & 0xffff) << MemberShift;

        // Members with the same prefix would otherwise count through the same ids, and take each other's results.
        var restOfMemberId = (long)(member.Value >> (64 - MemberShift));
        _first = _suffix = restOfMemberId + (startedAt.ToUnixTimeMilliseconds() << CounterBits);
    }

    public ulong Next() => _prefix | ((ulong)Interlocked.Increment(ref _suffix) & SuffixMask);

    /// <summary>Whether the id may have been made in this run. If not, no client waits here, so a replay keeps no results in memory.</summary>
    public bool MayBeOwn(ulong requestId) => requestId >> MemberShift == _prefix >> MemberShift
        && ((requestId - (ulong)_first) & SuffixMask) <= (ulong)(Interlocked.Read(ref _suffix) - _first);
}
