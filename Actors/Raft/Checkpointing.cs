using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>Checkpoints: saved by this member, sent to a follower that lags, installed when this one lags.</summary>
internal static class Checkpointing
{
    public static void Saved(RaftState s, CheckpointManifest manifest)
    {
        if (s.Checkpoint is not null && manifest.Index < s.Checkpoint.Index)
        {
            return;
        }

        s.Checkpoint = manifest;

        // A single member keeps no catch-up entries; a new member starts from the checkpoint.
        var isAlone = s.Configuration.Voters.Length + s.Configuration.Learners.Length < 2;
        var baseIndex = s.Log.BaseToKeep(manifest.Index, isAlone ? 0 : s.Settings.CatchUpEntries, s.Settings.CatchUpBytesMax);

        // A follower that is installing a checkpoint needs the entries after it. Without them it would install one after another.
        // It ignores newer offers until it has finished, so it may need the entries after any that it was offered.
        var bytesMax = Math.Max(s.Settings.CatchUpBytesMax, s.Settings.InstallCatchUpBytesMax);
        foreach (var progress in s.Leading?.Members ?? [])
        {
            var needsAfter = progress.State == ProgressState.Checkpoint ? s.Log.BaseIndex : progress.Match;
            if (progress.CheckpointIndex > 0 && needsAfter >= s.Log.BaseIndex && s.Now - progress.HeardAt < s.Settings.ElectionTimeout)
            {
                baseIndex = Math.Min(baseIndex, s.Log.BaseToKeep(manifest.Index, manifest.Index - needsAfter, bytesMax));
            }
        }

        s.Log.Compact(baseIndex);
    }

    public static void OnInstall(RaftState s, PeerMessage.InstallSnapshot m, List<RaftEffect> fx)
    {
        Following.Heard(s, m.From, fx);
        var manifest = m.Manifest;
        if (PeerAdmission.RejectsEntries(s, m, fx))
        {
            return;
        }

        if (manifest.Index <= s.Log.CommitIndex)
        {
            Following.Accept(s, m.From, s.Log.CommitIndex, fx);
        }
        else if (s.Install is { IsInstalling: true })
        {
            Continue(s, s.Install, m, fx);
        }
        else if (s.Log.Matches(manifest.Index, manifest.Term))
        {
            s.VerifiedIndex = Math.Max(s.VerifiedIndex, manifest.Index);
            Committing.CommitTo(s, manifest.Index, fx);
            Following.Accept(s, m.From, manifest.Index, fx);
        }
        else if (s.Install?.Source == m.From)
        {
            Continue(s, s.Install, m, fx);
        }
        else
        {
            // A former leader may be gone, so a fetch from it is replaced. The segments that it has received are kept.
            s.Install = new CheckpointInstall(manifest, m.From, IsInstalling: false) { OfferTerm = s.Term };
            s.FetchIndex = manifest.Index;
            fx.Add(new RaftEffect.FetchCheckpoint(manifest, m.From));
        }
    }

    /// <summary>Releases the fetched segments once this member has reached the checkpoint by any means.</summary>
    public static void EndFetchIfReached(RaftState s, List<RaftEffect> fx)
    {
        if (s.FetchIndex > 0 && s.Log.CommitIndex >= s.FetchIndex && s.Install is not { IsInstalling: true })
        {
            (s.Install, s.FetchIndex) = (null, 0);
            fx.Add(RaftEffect.EndFetch.Instance);
        }
    }

    /// <summary>Whether a follower that responds is fetching or installing this leader's checkpoint.</summary>
    public static bool IsSending(RaftState s) => s.Leading is { } leading && leading.Members.Any(progress =>
        progress.State == ProgressState.Checkpoint && s.Now - progress.HeardAt < s.Settings.ElectionTimeout);

    public static void Fetched(RaftState s, CheckpointManifest manifest, List<RaftEffect> fx)
    {
        if (s.Install is not { IsInstalling: false } install || install.Manifest.Index != manifest.Index)
        {
            return;
        }

        if (s.Role != RaftRole.Follower || manifest.Index <= s.Log.CommitIndex)
        {
            s.Install = null;
            return;
        }

        s.Install = install with { Manifest = manifest, IsInstalling = true };
        fx.Add(new RaftEffect.InstallCheckpoint(manifest));
    }

    public static void FetchFailed(RaftState s, CheckpointManifest manifest, List<RaftEffect> fx)
    {
        if (s.Install is not { IsInstalling: false } install || install.Manifest.Index != manifest.Index)
        {
            return;
        }

        s.Install = null;
        if (s.Role == RaftRole.Follower && s.Leader == install.Source)
        {
            fx.Add(new RaftEffect.Send(new PeerMessage.InstallSnapshotReply(
                s.Id, s.Leader, s.Term, Installed: false, manifest.Index)));
        }
    }

    public static void Installed(RaftState s, long index, long term, List<RaftEffect> fx)
    {
        var manifest = s.Install?.Manifest;
        Invariant.Check(
            s.Install is { IsInstalling: true } && manifest?.Index == index && manifest?.Term == term,
            $"checkpoint {index} was installed, not {manifest?.Index ?? 0}");
        if (!s.Log.Matches(index, term))
        {
            s.Persist.Truncated(index + 1);
        }

        s.Log.Reset(index, term, manifest!.Terms);
        s.Applying.Clear();
        s.ApplyingBytes = 0;
        s.Checkpoint = manifest;
        s.Configuration = manifest.Configuration;
        PairRules.FollowLog(s);
        s.Install = null;
        s.VerifiedIndex = Math.Max(s.VerifiedIndex, index);
        Committing.ApplyReady(s, fx);
        if (!s.Leader.IsNone && s.Leader != s.Id)
        {
            Durability.SendWhenDurable(
                s, new PeerMessage.InstallSnapshotReply(s.Id, s.Leader, s.Term, Installed: true, index), fx);
        }
    }

    public static void OnReply(
        RaftState s, Leadership leading, Progress progress, PeerMessage.InstallSnapshotReply m, List<RaftEffect> fx)
    {
        if (m.Installed && m.Index <= s.Log.LastIndex)
        {
            Replication.OnMatch(s, leading, progress, m.Index, fx);

            // The entries after the checkpoint are gone. The next round fetches only what has changed since.
            if (progress.State == ProgressState.Checkpoint)
            {
                Replication.SendCheckpoint(s, progress, fx);
            }
        }
        else if (progress.State == ProgressState.Checkpoint)
        {
            progress.CheckpointFailed();
            progress.Offers.Failed(s.Now);
        }
    }

    // If each newer offer replaced the transfer, a follower on a slow link would never finish one.
    private static void Continue(
        RaftState s, CheckpointInstall install, PeerMessage.InstallSnapshot m, List<RaftEffect> fx)
    {
        s.Install = install with { OfferTerm = s.Term };
        fx.Add(new RaftEffect.Ignore(m, $"checkpoint {install.Manifest.Index} is being fetched or installed"));
    }
}

/// <summary>
/// A checkpoint on its way into this member. While <paramref name="IsInstalling"/> the store is being
/// swapped, so nothing is applied and no other checkpoint is accepted.
/// </summary>
internal sealed record CheckpointInstall(CheckpointManifest Manifest, MemberId Source, bool IsInstalling)
{
    /// <summary>The latest term whose leader has offered a checkpoint, and so waits for the result.</summary>
    public long OfferTerm { get; init; }
}
