using Akka.Configuration;
using Akka.Event;
using Akka.Remote;

namespace ActorEtcd.Specs.Host.Member.Transport;

/// <summary>A transport failure detector that fails on demand. Akka.Remote creates it by name, so one spec at a time can use it.</summary>
internal sealed class SwitchedFailureDetector : FailureDetector
{
    private static int FailuresLeft;

    public SwitchedFailureDetector(Config config, EventStream events) => _ = (config, events);

    public override bool IsAvailable => Interlocked.Decrement(ref FailuresLeft) < 0;

    public override bool IsMonitoring => true;

    /// <returns>Whether all those failures have happened.</returns>
    public static Func<bool> Fail(int times)
    {
        Volatile.Write(ref FailuresLeft, times);
        return static () => Volatile.Read(ref FailuresLeft) <= 0;
    }

    public override void HeartBeat()
    {
    }
}
