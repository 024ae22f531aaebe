namespace ActorEtcd.Host.Member.Api;

/// <summary>Akka's serializers use reflection, and would silently drop what a trimmer has removed.</summary>
internal static class Trimming
{
    /// <summary>Throws if <c>ActorEtcd.targets</c> has marked the application as trimmed.</summary>
    public static void Refuse(string feature)
    {
        if (AppContext.TryGetSwitch("ActorEtcd.IsTrimmed", out var isTrimmed) && isTrimmed)
        {
            throw new NotSupportedException($"{feature} cannot be trimmed; turn off PublishTrimmed and PublishAot");
        }
    }
}
