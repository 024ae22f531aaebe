namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>
/// How long a member waits for a client, in seconds. Seconds are counted by the periodic check rather than read from a clock, so
/// requests pay nothing for them, and a pause of the process expires none.
/// </summary>
/// <param name="Request">For the rest of a request message.</param>
/// <param name="Response">For the client to read more of a response.</param>
internal readonly record struct ClientDeadlines(int Request, int Response)
{
    /// <summary>For any request on an open connection, while connections are scarce.</summary>
    public const int Idle = 60;

    public static readonly ClientDeadlines Normal = new(60, 300);

    /// <summary>Applies while over half of the buffer budget is used.</summary>
    public static readonly ClientDeadlines UnderPressure = new(5, 5);
}
