namespace ActorEtcd.Wire;

/// <summary>The input is not a valid encoding of the expected protobuf message.</summary>
internal sealed class MalformedMessageException(string message) : Exception(message)
{
    /// <summary>The bytes are a well-formed log entry of a kind that this build does not implement.</summary>
    public bool IsUnknownCommand { get; init; }
}
