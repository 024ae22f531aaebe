namespace ActorEtcd.Specs.Host.Member.Standby.Histories;

/// <summary>A cause for which the oracle waives a check.</summary>
/// <param name="Ceiling">In how many of a thousand histories it may be needed.</param>
internal sealed record Exemption(string Cause, int Ceiling)
{
    public static readonly Exemption OmittedDeletes = new("etcd 3.4 omits the deletes of a revision", 20);
    public static readonly Exemption RepeatedPut = new("a restored source repeats a snapshot's last put", 5);
    public static readonly Exemption AmbiguousGap = new("a compacted gap may hide a delete or a restore", 150);
    public static readonly Exemption HiddenRestore = new("a compacted gap hides a restore", 30);
    public static readonly Exemption UnseenPassword = new("the source does not show a changed password", 30);
    public static readonly Exemption UndoneUserChange = new("etcd 3.4 does not show an undone change of users", 5);
    public static readonly Exemption DrainedKeys = new("a promotion drains keys without waiting for users", 80);
    public static readonly Exemption UnseenDisarm = new("the source is disarmed after its last response", 40);
    public static readonly Exemption SharedAttempt = new("a standby was copied during its promotion", 30);
    public static readonly Exemption UnrecordedFence = new("a standby's log does not record its fence", 150);
    public static readonly Exemption HiddenQuotas = new("a proxy hides the source's quotas", 70);
}
