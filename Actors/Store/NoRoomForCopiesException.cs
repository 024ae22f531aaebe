namespace ActorEtcd.Store;

/// <summary>
/// The values that a request writes again fit neither into memory nor onto the disk. It has changed nothing.
/// </summary>
internal sealed class NoRoomForCopiesException() : Exception("no space left for the values that a request copies");
