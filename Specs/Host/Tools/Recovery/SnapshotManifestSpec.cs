using ActorEtcd.Apply;
using ActorEtcd.Host.Tools.Recovery;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Recovery.Sources;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Bbolt;
using ActorEtcd.Specs.Actors.Apply;
using ActorEtcd.Specs.Persistence.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Tools.Recovery;

/// <summary>What a snapshot of a pair tells a recovery about its cluster.</summary>
public sealed class SnapshotManifestSpec
{
    private static readonly TermStart Leadership = new(1, 1, Nonce: 42);

    private readonly AppliedStore _store = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Snapshot_names_its_pair_and_claims_its_log_unless_it_lacks_v2_keys(bool hasV2Keys)
    {
        _store.Apply(hasV2Keys ? new V2Request(V2Request.Put, "/1/a") { Value = "1" } : AppliedStore.Put("a", "1"));
        var facts = Describe(Export());
        Assert.Equal(hasV2Keys ? null : Leadership, facts.Log.Terms?.At(1));
        var replaced = Assert.Single(Replacement.OriginOf(facts, [facts], isEarlierState: false).Replaced);
        Assert.Equal((7UL, 5UL), (replaced.ClusterId, replaced.Record));
    }

    [Fact]
    public void Manifest_that_a_restored_etcd_has_kept_is_ignored()
    {
        _store.Apply(AppliedStore.Put("a", "1"));
        var kept = Export().Single(static bucket => bucket.Name == EtcdSchema.Manifest);
        _store.Apply(AppliedStore.Put("a", "2"));
        var facts = Describe(Export().Select(bucket => bucket.Name == kept.Name ? kept : bucket));
        Assert.Equal((0UL, null, 0UL), (facts.Log.ClusterId, facts.Log.Terms, facts.Record));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(StandbyLeases.PlaceholderTtlSeconds, true)]
    public void Snapshot_of_a_standby_warns_of_leases_that_may_be_placeholders(long ttl, bool warns)
    {
        _store.Apply(new LeaseGrantRequest(new LeaseId(1), ttl));
        var facts = Describe(Export()) with { Standby = new(StandbyPhase.Following, 8) };
        var plan = new RecoveryReport([facts], new(facts, ""), _store.Applier, Revision: 2).PlanText();
        Assert.Equal(warns, plan.Contains("get one hour", StringComparison.Ordinal));
    }

    private static SourceFacts Describe(IEnumerable<BboltBucket> buckets)
    {
        using var dir = new TempDir();
        var path = Path.Combine(dir.Path, "db");
        using (var file = File.Create(path))
        {
            BboltWriter.Plan(buckets).WriteTo(file);
        }

        return new SnapshotSource(path, RestoreTarget.Latest).Facts;
    }

    private IReadOnlyList<BboltBucket> Export()
    {
        var state = _store.Applier.CaptureState() with { Members = MemberTable.Of(7, []) };
        var pair = RaftConfiguration.Empty with { Epoch = new(5, 1) };
        var captured = new CapturedState(_store.Store.View, state, pair) { Terms = new([Leadership]) };
        return EtcdExport.Buckets(captured, new Version(3, 6));
    }
}
