using System.Security.Cryptography;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Standby.Promotion;

/// <summary>
/// Stops writes at the source with alarms. Their member id, in decimal, is 777, seven digits for the standby and nine for the attempt.
/// So a standby removes only its own alarms, and a delayed removal cannot lift the fence of a later attempt.
/// </summary>
internal sealed class Fence(IPromotionSource source, ulong standbyId)
{
    /// <summary>Copies of one data directory have the same id, and so cannot tell their alarms apart.</summary>
    public const string LiftAdvice = "run 'etcdctl standby promote --abort', but not if a standby that was copied from or to this one's data directory has been promoted";

    private const ulong Marker = 7_770_000_000_000_000_000;
    private const int Attempts = 1_000_000_000;
    private const ulong Standbys = 10_000_000;

    private readonly ulong _first = Marker + (standbyId % Standbys * Attempts);

    public static ulong NewAttempt() => (ulong)RandomNumberGenerator.GetInt32(1, Attempts);

    public static string Describe(AlarmMember alarm)
        => $"memberID:{alarm.Member.Value} alarm:{(alarm.Alarm == AlarmType.Corrupt ? "CORRUPT" : "NOSPACE")}";

    public bool IsOwn(AlarmMember alarm) => alarm.Member.Value / Attempts == _first / Attempts;

    /// <summary>Whether the alarm is part of another standby's fence.</summary>
    public bool IsRival(AlarmMember alarm) => !IsOwn(alarm) && alarm.Member.Value / Attempts / Standbys == Marker / Attempts / Standbys;

    /// <summary>Whether the attempt's fence is among the alarms. An attempt raises it once, so it has then stood without a break.</summary>
    public bool IsAmong(IEnumerable<AlarmMember> alarms, ulong attempt) => alarms.Contains(new AlarmMember(MemberOf(attempt), AlarmType.Corrupt));

    /// <summary>Whether the source still refuses writes, and because of this attempt: another fence may have come after a disarm.</summary>
    public async Task<bool> HoldsAsync(ulong attempt, CancellationToken cancellationToken)
        => IsAmong(await source.AlarmsAsync(cancellationToken).ConfigureAwait(false), attempt) && await source.IsFencedAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Returns once the source has demonstrably refused a write.</summary>
    public async Task RaiseAsync(ulong attempt, CancellationToken cancellationToken)
    {
        // Only CORRUPT stops deletes and lease expiry. But in etcd 3.4 and 3.5, the first NOSPACE alarm replaces its effect, and a client
        // can trigger one with a large put. If NOSPACE is active before, further ones change nothing.
        var member = MemberOf(attempt);
        await source.SetAlarmAsync(new AlarmMember(member, AlarmType.NoSpace), isActive: true, cancellationToken).ConfigureAwait(false);
        await source.SetAlarmAsync(new AlarmMember(member, AlarmType.Corrupt), isActive: true, cancellationToken).ConfigureAwait(false);
        if (!await source.IsFencedAsync(cancellationToken).ConfigureAwait(false))
        {
            throw new PromotionException("the source accepts writes despite the fence; check whether something disarms its alarms");
        }
    }

    /// <summary>Removes alarms of attempts that can no longer complete.</summary>
    public async Task LiftAsync(IEnumerable<AlarmMember> alarms, CancellationToken cancellationToken)
    {
        // NOSPACE goes last: a CORRUPT alarm that remained alone would lose its effect to the next attempt's NOSPACE.
        foreach (var alarm in alarms.Where(IsOwn).OrderBy(static alarm => alarm.Alarm != AlarmType.Corrupt))
        {
            await source.SetAlarmAsync(alarm, isActive: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Why each alarm of another origin prevents a promotion.</summary>
    public IEnumerable<string> Obstacles(IEnumerable<AlarmMember> alarms) => alarms.Where(alarm => !IsOwn(alarm)).Select(alarm =>
        IsRival(alarm)
            ? $"another standby has fenced the source ({Describe(alarm)}); if that one was promoted, the source is outdated and must stay fenced; otherwise abort its promotion"
            : $"the source has an alarm ({Describe(alarm)}); remove its cause and disarm it");

    private MemberId MemberOf(ulong attempt) => new(_first + (attempt % Attempts));
}
