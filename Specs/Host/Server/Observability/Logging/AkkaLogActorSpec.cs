using ActorEtcd.Host.Logging;
using Akka.Actor;
using Akka.Event;
using Xunit;

namespace ActorEtcd.Specs.Host.Server.Observability.Logging;

public sealed class AkkaLogActorSpec
{
    [Theory]
    [InlineData("akka://etcd/system/akka.persistence.journal.etcd-wal", true, LogSeverity.Error)]
    [InlineData("akka.etcd://etcd@1:1/system/endpointManager/endpointWriter-1", true, LogSeverity.Error)]
    [InlineData("akka://etcd/user/etcd/log", true, LogSeverity.Debug)]
    [InlineData("akka://etcd/system/akka.persistence.journal.etcd-wal", false, LogSeverity.Debug)]
    internal void Error_during_the_start_is_reported_only_of_a_system_actor_that_cannot_be_made(
        string source, bool cannotBeMade, LogSeverity expected)
    {
        Exception cause = cannotBeMade
            ? new ActorInitializationException("Exception during creation")
            : new InvalidOperationException("the log is corrupted");
        var happened = new Error(cause, source, typeof(LocalActorRef), "failed");
        Assert.Equal(expected, AkkaLogActor.SeverityOf(happened, isStarting: true));
    }
}
