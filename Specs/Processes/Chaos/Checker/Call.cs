namespace ActorEtcd.Specs.Processes.Chaos.Checker;

/// <summary>One operation of one client, with its response if there was one.</summary>
/// <param name="Start">Timestamp before the request was sent.</param>
/// <param name="End">Timestamp after the response; <see cref="Never"/> when it is unknown whether the operation happened.</param>
internal sealed record Call<TOperation>(int Client, TOperation Operation, long Start, long End)
{
    public const long Never = long.MaxValue;

    public bool IsKnown => End != Never;
}
