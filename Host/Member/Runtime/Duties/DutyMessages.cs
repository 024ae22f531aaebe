using ActorEtcd.Dispatch;

namespace ActorEtcd.Host.Member.Runtime.Duties;

/// <summary>It is time for a duty's next step.</summary>
internal sealed record Due : INodeMessage
{
    public static readonly Due Instance = new();
}

/// <summary>The task of a duty's step has succeeded.</summary>
internal sealed record StepDone : INodeMessage;

/// <summary>The task of a duty's step has thrown.</summary>
internal sealed record StepFailed(Exception Cause) : INodeMessage;
