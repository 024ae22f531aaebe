namespace ActorEtcd.Host.Api.Workers;

/// <summary>Checks the TTL of a registration, an election or a lock.</summary>
internal static class TimeToLiveOption
{
    public const string Range = "must be above zero and below a day, as in 00:00:10";
    public const string Rule = $"TimeToLive {Range}";

    /// <summary>Configuration reads "10" as ten days, for which a crashed holder would block all others.</summary>
    public static bool IsValid(TimeSpan timeToLive) => timeToLive.TotalDays is > 0 and < 1;
}
