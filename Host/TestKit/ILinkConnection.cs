namespace ActorEtcd.TestKit;

/// <summary>An open connection between two instances.</summary>
internal interface ILinkConnection
{
    (MemberId One, MemberId Other) Ends { get; }

    /// <summary>Closes the connection abruptly. Its user notices and reconnects.</summary>
    void End();
}
