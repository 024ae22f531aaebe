using ActorEtcd.Alarms;
using ActorEtcd.Apply;
using ActorEtcd.Auth;
using ActorEtcd.Log;
using ActorEtcd.Raft;
using ActorEtcd.Store;
using Akka.Actor;

namespace ActorEtcd.Nodes;

/// <summary>
/// Replaces this member's log and state with a fetched checkpoint, then stops. Raft applies nothing meanwhile.
/// <code>
/// ResettingLog: LogResetDone      the reset is durable; opens the state, or first has a large index released
/// ResettingLog: IndexReleased     opens the state
/// OpeningState: StateOpened       passes the state to the apply actor
/// OpeningState: StateCorrupted      asks the root for a repair
/// OpeningState: SegmentRepaired     opens the state again
/// ReplacingState: StateReplaced   notifies Raft
/// </code>
/// </summary>
internal sealed class CheckpointInstallActor : UntypedActor
{
    private readonly CheckpointManifest _manifest;
    private readonly CheckpointInstallParts _parts;

    public CheckpointInstallActor(CheckpointManifest manifest, CheckpointInstallParts parts)
    {
        _manifest = manifest;
        _parts = parts;
    }

    public static Props Props(CheckpointManifest manifest, CheckpointInstallParts parts)
        => Akka.Actor.Props.Create(() => new CheckpointInstallActor(manifest, parts));

    protected override void PreStart() => _parts.Log.Tell(new ResetLog(_manifest));

    protected override void OnReceive(object message) => ResettingLog(message);

    private void ResettingLog(object message)
    {
        switch (message)
        {
            case LogResetDone when !_parts.Memory.HasSpaceForSecondIndex:
                _parts.Apply.Tell(new ReleaseIndex());
                break;
            case LogResetDone or IndexReleased:
                Open();
                Become(OpeningState);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OpeningState(object message)
    {
        switch (message)
        {
            case StateOpened opened:
                // The skipped entries may have invalidated tokens.
                _parts.AuthTokens.Clear();
                _parts.Apply.Tell(new ReplaceState(opened.Applier, opened.Manifest));
                Become(ReplacingState);
                break;
            case StateCorrupted corrupted:
                Context.Parent.Tell(corrupted);
                break;
            case SegmentRepaired:
                Open();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReplacingState(object message)
    {
        if (message is StateReplaced replaced)
        {
            _parts.Raft.Tell(new CheckpointInstalled(replaced.Manifest));
            Context.Stop(Self);
        }
        else
        {
            Unhandled(message);
        }
    }

    private void Open() => _parts.Opener.Tell(new OpenState(_manifest, IsStart: false));
}

/// <summary>The components that take part in installing a checkpoint.</summary>
internal sealed record CheckpointInstallParts(
    IActorRef Log, IActorRef Opener, IActorRef Apply, IActorRef Raft, IAuthTokens AuthTokens, MemoryQuota Memory);
