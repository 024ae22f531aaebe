namespace ActorEtcd.Specs.Processes.Chaos.Matrix;

/// <summary>What one fault cost the clients, from its first moment until after it was healed.</summary>
/// <param name="Acknowledged">Writes that succeeded.</param>
/// <param name="Holds">Acquisitions of the mutex.</param>
/// <param name="Repeated">Writes that were applied again.</param>
/// <param name="FailedShort">Failed puts with a short deadline.</param>
/// <param name="FailedLong">Failed puts, reads and transactions with a long deadline.</param>
/// <param name="Lost5">Lost sessions with a TTL of 5 s.</param>
/// <param name="Lost10">Lost sessions with a TTL of 10 s.</param>
/// <param name="GapSeconds">The longest time without an acknowledged write.</param>
/// <param name="FailedJson">Failed puts of the JSON client with Patroni's rules.</param>
/// <param name="FailedPickFirst">Failed puts of the pick-first gRPC client.</param>
/// <param name="FailedSingle">Failed puts of the Go clients with one endpoint.</param>
/// <param name="EndedWatches">Watches of the Go client with all endpoints that ended with an error.</param>
/// <param name="EndedSingleWatches">The same, with one endpoint.</param>
/// <param name="EndedJsonWatches">Watches that a client could not parse chunk by chunk.</param>
/// <param name="Errors">Each error, how often it occurred, and when.</param>
internal sealed record CellResult(
    int Acknowledged,
    int Holds,
    int Repeated,
    int FailedShort,
    int FailedLong,
    int Lost5,
    int Lost10,
    double GapSeconds,
    int FailedJson,
    int FailedPickFirst,
    int FailedSingle,
    int EndedWatches,
    int EndedSingleWatches,
    int EndedJsonWatches,
    IReadOnlyList<string> Violations,
    IReadOnlyList<string> Errors);
