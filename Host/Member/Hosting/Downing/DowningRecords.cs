using ActorEtcd.Client;

namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>A copy of the keys of <see cref="DownedInstances"/>. Single owner: the downing actor.</summary>
internal sealed class DowningRecords(DownedInstances keys)
{
    private readonly Dictionary<string, EtcdEntry> _entries = [];

    /// <summary>The copy has all changes up to this revision.</summary>
    public long Revision { get; private set; }

    public void Apply(EtcdUpdate update)
    {
        Revision = update.Revision;
        if (update.IsListing)
        {
            _entries.Clear();
        }

        foreach (var change in update.Events)
        {
            if (change.IsDelete)
            {
                _entries.Remove(change.Key.ToString());
            }
            else
            {
                _entries[change.Key.ToString()] = change.Entry;
            }
        }
    }

    public bool IsDowned(string instance) => _entries.ContainsKey(keys.DownedKeyOf(instance));

    public bool IsRegistered(string instance) => MemberOf(instance) is not null;

    /// <summary>Null unless the instance has registered for roll calls.</summary>
    public MemberId? MemberOf(string instance)
        => _entries.GetValueOrDefault(keys.ReaderKeyOf(instance)) is { Value.IsEmpty: false } registration
            ? InstanceReport.MemberOf(registration.ToString())
            : null;

    /// <summary>Null if the instance has not reported since that revision.</summary>
    public InstanceReport? ReportOf(string instance, long after)
        => _entries.GetValueOrDefault(keys.ReportKeyOf(instance)) is { } report && report.ModRevision > after
            ? InstanceReport.Parse(report.ToString())
            : null;
}
