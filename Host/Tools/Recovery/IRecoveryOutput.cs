using ActorEtcd.Host.Tools.Recovery.Installing;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary>Something that remains to do, and its commands.</summary>
internal sealed record RecoveryStep(string Text, params string[] Commands)
{
    /// <summary>Whether a command may run only if those before it have succeeded.</summary>
    public bool IsChained { get; init; }

    public IEnumerable<string> Lines
        => Commands.Select((command, at) => IsChained && at < Commands.Length - 1 ? $"{command} &&" : command);
}

/// <summary>Where a recovery puts its result. Only <see cref="Write"/> changes anything.</summary>
internal interface IRecoveryOutput
{
    /// <summary>What will be written, for the confirmation.</summary>
    string Description { get; }

    /// <summary>The members of the new cluster.</summary>
    MemberTable Members { get; }

    /// <summary>The earlier recoveries, as far as they are known.</summary>
    RecoveryAttempt[] Attempts { get; }

    /// <summary>An existing directory on the volume of the result.</summary>
    string ScratchParent { get; }

    RecoveryStep[] Write(RecoveredCluster cluster, RestoreProgress progress, CancellationToken cancellation);
}
