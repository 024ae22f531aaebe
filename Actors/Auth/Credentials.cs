namespace ActorEtcd.Auth;

/// <summary>A client's token, or the common name of its verified certificate. The default value is an anonymous client.</summary>
public readonly record struct Credentials(string? Token, string? CommonName = null)
{
    /// <summary>The member itself or the application that embeds it, with the rights of root. Never for a remote client's request.</summary>
    public static readonly Credentials Internal = new(null) { IsInternal = true };

    public bool IsInternal { get; private init; }

    /// <summary>Identifies the client for as long as it lasts, in place of the token: for the requests within a long-lived call.</summary>
    internal AccessGrant? Grant { get; init; }
}
