using Akka.Event;

namespace ActorEtcd.Host.Member.Runtime;

/// <summary>Writes a structured line to the server's log or to the application's. Safe to call from any thread.</summary>
internal delegate void MemberLog(LogLevel level, string message, params (string Name, object? Value)[] fields);
