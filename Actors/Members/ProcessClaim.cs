namespace ActorEtcd.Members;

/// <summary>
/// Decides which process is a member when several claim its id, as copies of one data directory do. It is the one that answers at the
/// registered peer URL. If none does, as after a move or behind a one-way firewall, the process that holds the id keeps it while it
/// responds. A process is known by a random number.
/// </summary>
internal static class ProcessClaim
{
    public enum Verdict
    {
        /// <summary>The challenger is the member, and the connections of any other process are closed.</summary>
        Admitted,

        /// <summary>The holder still responds. It may have just died, so the challenger tries again.</summary>
        Deferred,

        /// <summary>Another process is the member, so the challenger must stop. If it went on, a peer that restarts could admit it.</summary>
        Refused,
    }

    /// <param name="challenger">The process that has connected.</param>
    /// <param name="registered">The process that answers at the member's registered peer URLs; null if none does.</param>
    /// <param name="isOtherResponding">Whether another process is connected under the id, and responds.</param>
    /// <param name="hasOtherOutlasted">Whether that process has responded since the challenger first connected.</param>
    public static Verdict Judge(int challenger, int? registered, bool isOtherResponding, bool hasOtherOutlasted)
        => registered is not null ? registered == challenger ? Verdict.Admitted : Verdict.Refused
            : !isOtherResponding ? Verdict.Admitted
            : hasOtherOutlasted ? Verdict.Refused
            : Verdict.Deferred;
}
