using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Persistence.Import;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Tools.Recovery.Installing;

/// <summary>The first state of a recovered cluster, from which each of its members is made.</summary>
/// <param name="Checkpoint">It holds the whole state outside the store, with the new members.</param>
/// <param name="Revision">The raised revision.</param>
/// <param name="ReadSegment">Is called once for each segment, in order.</param>
internal sealed record RecoveredCluster(
    CheckpointManifest Checkpoint, ulong ClusterId, long Revision, Func<SegmentInfo, byte[]> ReadSegment)
{
    public SeenData Seen { get; init; } = new([], []);

    /// <summary>The identity of the chosen source. A bundle does not hold it.</summary>
    public string Source { get; init; } = "";

    public bool IsCopy => ReplicatedStateCodec.DecodeHead(Checkpoint.State.Memory).Members.Origin is { IsCopy: true };

    public static RecoveredCluster Of(Applier applier, ISegmentStorage storage, MemberTable members, long revision)
    {
        var seed = MemberSeed.OfNewCluster(MemberId.None, "", members, applier, revision - applier.Store.Revision);

        // It is part of the bundle, so that every release installs the same state.
        applier.V2.Bump(seed.RevisionBump, revision);
        var state = ReplicatedStateCodec.Encode(applier.CaptureState() with { Members = seed.Members });
        var store = storage.Flush(applier.Store.Capture());
        var checkpoint = new CheckpointManifest(seed.Index, seed.Term, seed.Configuration, store, state);

        // The receiver of a segment verifies it.
        return new(checkpoint, seed.Members.ClusterId, revision, info => storage.ReadDamaged(info)!);
    }

    /// <summary>Creates a member in directories that hold none, atomically.</summary>
    public void CreateMember(
        ImportPaths paths, MemberId self, string name, RestoreProgress progress, CancellationToken cancellation)
    {
        MemberImport.Create(paths, Build, progress.Say);

        MemberSeed Build(StateImport import)
        {
            List<SegmentInfo> saved = [];
            ForEachSegment((info, content) => saved.Add(import.Receive(info, content)), progress, cancellation);
            var state = ReplicatedStateCodec.Decode(Checkpoint.State.Memory);
            var applier = import.Open(Checkpoint.Store with { Segments = [.. saved] }, state, Checkpoint.Configuration);
            var bump = Revision - Checkpoint.Store.Revision;
            var seed = MemberSeed.OfNewCluster(self, name, state.Members, applier, bump);
            return seed with { Members = state.Members, IsV2Bumped = true };
        }
    }

    public void ForEachSegment(
        Action<SegmentInfo, byte[]> write, RestoreProgress progress, CancellationToken cancellation)
    {
        var (done, total) = (0L, Checkpoint.Store.TotalBytes);
        foreach (var info in Checkpoint.Store.Segments)
        {
            cancellation.ThrowIfCancellationRequested();
            write(info, ReadSegment(info));
            done += info.Length;
            progress.Report($"wrote {UtlOutput.Bytes(done)} of {UtlOutput.Bytes(total)}");
        }
    }
}
