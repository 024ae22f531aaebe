namespace ActorEtcd.Specs.Support;

/// <summary>
/// Starts a slow spec class early so that it does not run alone at the end. Use on at most five classes: the runner honours the order
/// only for the first five.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class StartsEarlyAttribute : Attribute;
