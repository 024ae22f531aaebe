using System.Diagnostics;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Processes.Chaos.Checker;
using ActorEtcd.Specs.Processes.Support;

namespace ActorEtcd.Specs.Processes.Chaos;

/// <summary>
/// Clients that add elements to a set, remove their own and read all of it. An element is a key below the set's prefix.
/// After some operations all clients move to the next set, so that none grows large.
/// </summary>
internal sealed class SharedSets(ChaosLog log)
{
    private readonly List<string> _own = [];
    private int _set;

    public static IEnumerable<Task> Start(IReadOnlyList<MemberProcess> members, ChaosLog log, int seed, CancellationToken stop)
        => new SharedWorkload(firstClient: 60, operationsPerEpoch: 80).Start(members, log, seed, () => new SharedSets(log).OperateAsync, stop);

    private async Task OperateAsync(ChaosClient client, int set, string element, Random random)
    {
        if (set != _set)
        {
            _own.Clear();
            _set = set;
        }

        switch (random.Next(6))
        {
            case 0 or 1:
                _own.Add(element);
                await AddAsync(client, set, element, random);
                break;
            case 2 when _own.Count > 0:
                string removed = _own[random.Next(_own.Count)];
                _own.Remove(removed);
                await RemoveAsync(client, set, removed, random);
                break;
            default:
                await ReadAsync(client, set, random);
                break;
        }
    }

    private async Task AddAsync(ChaosClient client, int set, string element, Random random)
    {
        long start = Stopwatch.GetTimestamp();
        CallResult<PutResponse> result = await client.PutAsync(client.Any(random), $"set/{set}/{element}", element);
        Note(client, set, new SetOperation.Add(element), start, result.Outcome);
    }

    private async Task RemoveAsync(ChaosClient client, int set, string element, Random random)
    {
        long start = Stopwatch.GetTimestamp();
        CallResult<DeleteRangeResponse> result = await client.DeleteAsync(client.Any(random), $"set/{set}/{element}");
        Note(client, set, new SetOperation.Remove(element), start, result.Outcome);
    }

    private async Task ReadAsync(ChaosClient client, int set, Random random)
    {
        bool linearizable = random.Next(4) > 0;
        long start = Stopwatch.GetTimestamp();
        if (await client.ReadAllAsync(client.Any(random), $"set/{set}/", linearizable) is { } read && linearizable)
        {
            Note(client, set, new SetOperation.Read([.. read.Found.Select(found => found.Value)]), start, Outcome.Acknowledged);
        }
    }

    private void Note(ChaosClient client, int set, SetOperation operation, long start, Outcome outcome)
    {
        if (outcome != Outcome.Failed)
        {
            long end = outcome == Outcome.Unknown ? Call<SetOperation>.Never : Stopwatch.GetTimestamp();
            log.SetCalls.Enqueue((set, new Call<SetOperation>(client.Number, operation, start, end)));
        }
    }
}
