using System.Security.Cryptography;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>
/// Stops writes at the source with alarms. Their member id, in decimal, is 777, seven digits for the standby and nine for the attempt.
/// A standby's own alarms are those of the attempts that it has recorded. Its id does not show that, because a copy of its directory has
/// the same. A delayed removal cannot lift the fence of a later attempt.
/// </summary>
internal sealed class Fence(IPromotionSource source, ulong standbyId)
{
    private const ulong Marker = AlarmMember.FenceMarker;
    private const int Attempts = 1_000_000_000;
    private const ulong Standbys = 10_000_000;

    public static ulong NewAttempt() => (ulong)RandomNumberGenerator.GetInt32(1, Attempts);

    public static string Describe(AlarmMember alarm)
        => $"memberID:{alarm.Member.Value} alarm:{(alarm.Alarm == AlarmType.Corrupt ? "CORRUPT" : "NOSPACE")}";

    /// <summary>Whether any standby has raised the alarm.</summary>
    public static bool IsFence(AlarmMember alarm) => alarm.IsFence;

    /// <inheritdoc cref="IsAmong(IEnumerable{AlarmMember}, ulong)"/>
    public static bool IsAmong(IEnumerable<AlarmMember> alarms, ulong standby, ulong attempt) => alarms.Contains(new AlarmMember(MemberOf(standby, attempt), AlarmType.Corrupt));

    /// <summary>Whether one of the attempts has raised the alarm.</summary>
    public bool IsOf(AlarmMember alarm, IEnumerable<ulong> attempts) => attempts.Any(attempt => alarm.Member == MemberOf(attempt));

    /// <summary>Whether the alarm is part of a fence that none of the attempts has raised.</summary>
    public bool IsRival(AlarmMember alarm, IEnumerable<ulong> attempts) => IsFence(alarm) && !IsOf(alarm, attempts);

    /// <summary>Whether the alarm has this standby's id, although none of the attempts has raised it.</summary>
    public bool IsUnrecorded(AlarmMember alarm, IEnumerable<ulong> attempts) => alarm.Member.Value / Attempts == MemberOf(0).Value / Attempts && !IsOf(alarm, attempts);

    /// <summary>Whether the attempt's fence is among the alarms. An attempt raises it once, so it has then stood without a break.</summary>
    public bool IsAmong(IEnumerable<AlarmMember> alarms, ulong attempt) => IsAmong(alarms, standbyId, attempt);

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

    /// <summary>Removes those of the alarms that the attempts have raised. None of them may be able to complete.</summary>
    public async Task LiftAsync(IEnumerable<AlarmMember> alarms, IReadOnlyCollection<ulong> attempts, CancellationToken cancellationToken)
    {
        // NOSPACE goes last: a CORRUPT alarm that remained alone would lose its effect to the next attempt's NOSPACE.
        foreach (var alarm in alarms.Where(alarm => IsOf(alarm, attempts)).OrderBy(static alarm => alarm.Alarm != AlarmType.Corrupt))
        {
            await source.SetAlarmAsync(alarm, isActive: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Why each alarm that none of the attempts has raised prevents a promotion.</summary>
    public IEnumerable<string> Obstacles(IEnumerable<AlarmMember> alarms, IReadOnlyCollection<ulong> attempts) => alarms.Where(alarm => !IsOf(alarm, attempts)).Select(alarm =>
        IsUnrecorded(alarm, attempts)
            ? $"the source has a fence that this standby has no record of ({Describe(alarm)}); a standby that was copied from or to its data directory may have set it. "
                + "Run 'etcdctl standby status' at every standby: if one is promoted, the source is outdated and must stay fenced; if one is promoting, finish or abort there; "
                + "only if neither, run 'etcdctl alarm disarm --fence' at the source"
        : IsFence(alarm)
            ? $"another standby has fenced the source ({Describe(alarm)}); if that one was promoted, the source is outdated and must stay fenced; otherwise abort its promotion"
            : $"the source has an alarm ({Describe(alarm)}); remove its cause and disarm it");

    private static MemberId MemberOf(ulong standby, ulong attempt) => new(Marker + (standby % Standbys * Attempts) + (attempt % Attempts));

    private MemberId MemberOf(ulong attempt) => MemberOf(standbyId, attempt);
}
