namespace ActorEtcd.Host.Member.Hosting;

/// <summary>Configuration reads "10" as ten days, for which a crashed holder would block all others.</summary>
internal static class TimeToLiveOption
{
    public const string Rule = "TimeToLive must be above zero and at most a day; write ten seconds as 00:00:10";

    public static bool IsValid(TimeSpan timeToLive) => timeToLive.TotalDays is > 0 and <= 1;
}
