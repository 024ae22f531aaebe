namespace ActorEtcd.Host.Tools.Demo;

/// <summary>The demo cannot start, or cannot carry out a command. The message is for the user.</summary>
internal sealed class DemoException(string message) : Exception(message);
