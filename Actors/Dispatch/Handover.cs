namespace ActorEtcd.Dispatch;

/// <summary>
/// A large constructor argument of an actor that is never restarted. Akka keeps the arguments in the Props for as long as the actor
/// lives, also when the actor has long replaced them.
/// </summary>
internal sealed class Handover<T>(T value)
    where T : class
{
    private T? _value = value;

    public T Take() => Interlocked.Exchange(ref _value, null) ?? throw new InvariantViolatedException($"{typeof(T).Name} was handed over twice");
}
