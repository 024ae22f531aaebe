namespace ActorEtcd.Host.Tools.Platform;

/// <summary>A running command.</summary>
internal sealed record ChildProcess(int Id, Task<ChildExit> Exited);
