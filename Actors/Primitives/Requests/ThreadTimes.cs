namespace ActorEtcd.Requests;

/// <summary>For how long a thread has had a CPU, and for how long it was ready to run but had none.</summary>
internal readonly record struct ThreadTimes(TimeSpan Running, TimeSpan Waiting);
