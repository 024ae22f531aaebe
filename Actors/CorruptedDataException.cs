namespace ActorEtcd;

/// <summary>
/// Stored data is corrupt in a way that a crash cannot explain. The message names the file and offset. Only a member with peers can
/// recover from it.
/// </summary>
internal abstract class CorruptedDataException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The data was deleted on purpose. That is corruption for a recovery, but a running member's read may just have come late.</summary>
    public virtual bool IsDeletion => false;

    /// <summary>Whether corruption caused the failure, at any depth of inner exceptions.</summary>
    public static bool IsBehind(Exception? failure) => failure switch
    {
        null => false,
        CorruptedDataException => true,
        AggregateException several => several.InnerExceptions.Any(IsBehind),
        _ => IsBehind(failure.InnerException),
    };
}
