namespace ActorEtcd.V2;

/// <summary>An error response of the v2 API (etcd: <c>v2error</c>).</summary>
/// <param name="Code">One of <see cref="V2ErrorCode"/>.</param>
/// <param name="Cause">The affected path, or the comparison that failed.</param>
/// <param name="Index">The store index at the time of the error.</param>
internal sealed record V2Error(V2ErrorCode Code, string Cause, ulong Index)
{
    /// <summary>etcd's message for the code.</summary>
    public string Message => Code switch
    {
        V2ErrorCode.KeyNotFound => "Key not found",
        V2ErrorCode.TestFailed => "Compare failed",
        V2ErrorCode.NotFile => "Not a file",
        V2ErrorCode.NotDirectory => "Not a directory",
        V2ErrorCode.NodeExists => "Key already exists",
        V2ErrorCode.RootReadOnly => "Root is read only",
        V2ErrorCode.DirectoryNotEmpty => "Directory not empty",
        V2ErrorCode.Unauthorized => "The request requires user authentication",
        V2ErrorCode.PreviousValueRequired => "PrevValue is Required in POST form",
        V2ErrorCode.TtlNotANumber => "The given TTL in POST form is not a number",
        V2ErrorCode.IndexNotANumber => "The given index in POST form is not a number",
        V2ErrorCode.InvalidField => "Invalid field",
        V2ErrorCode.InvalidForm => "Invalid POST form",
        V2ErrorCode.RefreshWithValue => "Value provided on refresh",
        V2ErrorCode.RefreshTtlRequired => "A TTL must be provided on refresh",
        V2ErrorCode.RaftInternal => "Raft Internal Error",
        V2ErrorCode.EventIndexCleared => "The event in requested index is outdated and cleared",
        _ => throw new InvalidOperationException($"unknown v2 error code {(int)Code}"),
    };

    /// <summary>The HTTP status for the code.</summary>
    public int Status => Code switch
    {
        V2ErrorCode.KeyNotFound => 404,
        V2ErrorCode.NotFile or V2ErrorCode.DirectoryNotEmpty => 403,
        V2ErrorCode.Unauthorized => 401,
        V2ErrorCode.TestFailed or V2ErrorCode.NodeExists => 412,
        V2ErrorCode.RaftInternal => 500,
        _ => 400,
    };
}
