using System.Globalization;
using ActorEtcd.Host.Api.Backends;

namespace ActorEtcd.TestKit;

/// <summary>Records the steps of a schedule, and meanwhile the store's leaders and what the instances experience.</summary>
internal sealed class FaultTimeline : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly EtcdCluster _cluster;
    private readonly long _begunAt = TimeProvider.System.GetTimestamp();
    private readonly List<string> _lines = [];
    private readonly Dictionary<EtcdMember, int> _exits;
    private readonly List<string> _exitsOfRound = [];
    private readonly ITimer _timer;
    private long _term;

    public FaultTimeline(EtcdCluster cluster)
    {
        _cluster = cluster;
        _exits = cluster.Instances.ToDictionary(static one => one, static one => one.ExitsBeforeStart);
        _ = TakeSetbacks();
        _timer = TimeProvider.System.CreateTimer(_ => Observe(), state: null, Interval, Interval);
    }

    public void Add(string line)
    {
        lock (_lines)
        {
            Observe();
            Append(line);
        }
    }

    /// <summary>Records and returns what the application has experienced since the last call.</summary>
    public string EndRound()
    {
        lock (_lines)
        {
            Observe();
            List<string> all = [.. TakeSetbacks().Select(TextOf), .. _exitsOfRound];
            _exitsOfRound.Clear();
            var text = all is [] ? "no failure reached the application" : string.Join(", ", all);
            Append(text);
            return text;
        }
    }

    public void Dispose() => _timer.Dispose();

    public override string ToString()
    {
        lock (_lines)
        {
            return string.Join('\n', _lines);
        }
    }

    private static string TextOf(KeyValuePair<StoreSetback, int> count)
    {
        var (one, many) = count.Key switch
        {
            StoreSetback.FailedRequest => ("failed request", "failed requests"),
            StoreSetback.CancelledWatch => ("cancelled watch", "cancelled watches"),
            StoreSetback.LostLease => ("lost lease", "lost leases"),
            StoreSetback.FailedSnapshot => ("failed snapshot", "failed snapshots"),
            StoreSetback.FailedDeletion => ("failed deletion", "failed deletions"),
            StoreSetback.FailedRecovery => ("failed recovery", "failed recoveries"),
            _ => ("failed persist", "failed persists"),
        };
        return $"{count.Value} {(count.Value == 1 ? one : many)}";
    }

    private List<KeyValuePair<StoreSetback, int>> TakeSetbacks() => [.. _cluster.Instances
        .SelectMany(static one => one.Faults.TakeSetbacks())
        .AggregateBy(static count => count.Key, 0, static (sum, count) => sum + count.Value)
        .OrderBy(static count => count.Key)];

    private void Observe()
    {
        lock (_lines)
        {
            foreach (var instance in _cluster.Instances)
            {
                var exits = instance.Exits;
                foreach (var exit in exits.Skip(_exits.GetValueOrDefault(instance)))
                {
                    Append($"{instance} exited: {exit.Reason}");
                    _exitsOfRound.Add($"{instance} exited ({exit.Reason})");
                }

                _exits[instance] = exits.Count;
                if (instance.LeadsInTerm is { } term && term > _term)
                {
                    _term = term;
                    Append($"{instance} leads the store");
                }
            }
        }
    }

    private void Append(string line)
    {
        var seconds = TimeProvider.System.GetElapsedTime(_begunAt).TotalSeconds;
        _lines.Add(string.Create(CultureInfo.InvariantCulture, $"{seconds,6:F1} s  {line}"));
    }
}
