namespace ActorEtcd.Auth;

/// <summary>A client's token, or the common name of its verified certificate. The default value is an anonymous client.</summary>
public readonly record struct Credentials(string? Token, string? CommonName = null)
{
    /// <summary>The member itself or the application that embeds it, with the rights of root. Never for a remote client's request.</summary>
    public static readonly Credentials Internal = new(null) { IsInternal = true };

    public bool IsInternal { get; private init; }

    /// <summary>Identifies the client for as long as it lasts, in place of the token: for the requests within a long-lived call.</summary>
    internal AccessGrant? Grant { get; init; }

    /// <summary>Who waits for the request; null if it is wanted until it times out.</summary>
    internal Caller? Caller { get; init; }

    /// <summary>The same client, for a request that ends with the token. A token that cannot be cancelled changes nothing.</summary>
    internal Credentials Until(CancellationToken cancellationToken)
        => cancellationToken.CanBeCanceled
            ? this with { Caller = new Caller(cancellationToken) { UsersCheck = Caller?.UsersCheck } }
            : this;
}
