namespace ActorEtcd.Host.Server.Api.Grpc;

/// <summary>Lets a call make its gRPC client choose another server.</summary>
internal interface IDismissalFeature
{
    /// <summary>Whether the client has made no earlier call on this connection.</summary>
    bool IsFirstCall { get; }

    /// <summary>Drains the connection, and refuses the client's next ones.</summary>
    /// <param name="causeLasts">Whether the client must still stay away. Called from any thread.</param>
    /// <param name="isUnprocessed">The call has had no effect, so gRPC itself may repeat it elsewhere.</param>
    void Dismiss(Func<bool> causeLasts, bool isUnprocessed);
}
