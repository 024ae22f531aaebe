using ActorEtcd.Log;
using ActorEtcd.Raft.Arbiter;

namespace ActorEtcd.Specs.Support.Simulation;

/// <summary>
/// The arbiters of both simulators. A call takes effect at most once, at one moment, which may be long after its caller
/// has given up or restarted.
/// </summary>
/// <param name="after">Schedules an action that no crash cancels.</param>
/// <param name="check">Fails the run with the message unless the condition holds.</param>
internal sealed class SimArbiter(Random random, Action<TimeSpan, Action> after, Action<bool, string> check)
{
    /// <summary>Longer than a restarted member waits before it claims.</summary>
    public static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(15);

    private readonly Dictionary<ulong, (int Store, ArbiterRecord Record)> _records = [];
    private readonly Dictionary<ulong, ArbiterRecord> _lastWritten = [];

    /// <summary>The longest ordinary round trip.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The fraction of requests, and of responses, that are lost or take seconds.</summary>
    public double FaultRate { get; set; }

    public HashSet<MemberId> CutOff { get; } = [];

    /// <summary>How long the member's network holds a response (true) or a request that is sent now.</summary>
    public Func<MemberId, bool, TimeSpan> Hold { get; set; } = static (_, _) => TimeSpan.Zero;

    public Action<ulong, ArbiterRecord>? Written { get; set; }

    public int Calls { get; private set; }

    public int Claims { get; private set; }

    /// <summary>From any store, unless one is named.</summary>
    public ArbiterRecord? Find(ulong name, int? store = null) =>
        _records.TryGetValue(name, out var found) && found.Store == (store ?? found.Store) ? found.Record : null;

    /// <summary>The loss of a record does not end a claim.</summary>
    public MemberId HolderOf(ArbiterEpoch epoch) =>
        _lastWritten.GetValueOrDefault(epoch.Record)?.Holder ?? MemberId.None;

    public void LoseRecords() => _records.Clear();

    /// <summary>Carries a call to the store and its response back.</summary>
    public void Send(MemberId from, ArbiterCall call, Func<ArbiterRecord?> execute, Action<ArbiterResponse> respond)
    {
        Calls++;
        Travel(isResponse: false, () =>
        {
            var record = execute();
            Travel(isResponse: true, () => respond(new ArbiterResponse(call.Id, record)));
        });

        void Travel(bool isResponse, Action arrive)
        {
            var isFaulty = random.NextDouble() < FaultRate;
            var isLost = CutOff.Contains(from) || (isFaulty && random.Next(2) == 0);
            if (!isLost)
            {
                after(Hold(from, isResponse) + ((isFaulty ? DelayMax : Latency / 2) * random.NextDouble()), arrive);
            }

            if ((isLost || isFaulty) && random.Next(2) == 0)
            {
                (var fail, respond) = (respond, static _ => { });
                after(Latency / 2, () => fail(new ArbiterResponse(call.Id, Record: null, "the connection broke")));
            }
        }
    }

    public ArbiterRecord? Execute(int store, ArbiterCall call)
    {
        var found = Find(call.Name, store);
        switch (call)
        {
            case ArbiterCall.Create when found is null:
                var wasUsed = _lastWritten.GetValueOrDefault(call.Name)?.Epoch > 0;
                check(!wasUsed, $"record {call.Name:x} was in use and is created again");
                return Write(store, call.Name, ArbiterRecord.Closed);
            case ArbiterCall.Swap swap when found == swap.Expected:
                return Write(store, call.Name, swap.Next);
            case ArbiterCall.Delete when found is not null:
                _records.Remove(call.Name);
                return null;
            default:
                return found;
        }
    }

    public ArbiterRecord Write(int store, ulong name, ArbiterRecord record)
    {
        (_records[name], _lastWritten[name]) = ((store, record), record);
        Claims += record.Holder.IsNone ? 0 : 1;
        Written?.Invoke(name, record);
        return record;
    }
}
