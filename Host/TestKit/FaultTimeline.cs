using System.Globalization;

namespace ActorEtcd.TestKit;

/// <summary>Records the steps of a schedule, and meanwhile the store's leaders and the instances' exits.</summary>
internal sealed class FaultTimeline : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly EtcdCluster _cluster;
    private readonly long _begunAt = TimeProvider.System.GetTimestamp();
    private readonly List<string> _lines = [];
    private readonly Dictionary<EtcdMember, int> _exits;
    private readonly ITimer _timer;
    private long _term;

    public FaultTimeline(EtcdCluster cluster)
    {
        _cluster = cluster;
        _exits = cluster.Instances.ToDictionary(static one => one, static one => one.ExitsBeforeStart);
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

    public void Dispose() => _timer.Dispose();

    public override string ToString()
    {
        lock (_lines)
        {
            return string.Join('\n', _lines);
        }
    }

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
