using ActorEtcd.Persistence.Embedding;
using Akka.Actor;
using Microsoft.Extensions.Hosting;

namespace ActorEtcd.TestKit;

/// <summary>One run of an instance's application, from its start until it is killed: what a process is in production.</summary>
/// <param name="Host">The application.</param>
/// <param name="System">Its actor system.</param>
/// <param name="Started">Completes when its hosted services have started, which may take a quorum.</param>
/// <param name="Starting">Cancels that start.</param>
/// <param name="Relays">The connections of a client-only instance; empty for a member.</param>
internal sealed record MemberHost(IHost Host, ActorSystem System, Task Started, CancellationTokenSource Starting, ClientRelay[] Relays)
{
    public async Task KillAsync()
    {
        Array.ForEach(Relays, static relay => relay.Dispose());

        // The node would otherwise serve the application's actors while they stop.
        var node = Relays.Length == 0 ? EmbeddedMember.Get(System).StopAsync(isGraceful: false) : Task.CompletedTask;
        await Task.WhenAll(node, System.Terminate()).ConfigureAwait(false);
        await Starting.CancelAsync().ConfigureAwait(false);
        Starting.Dispose();
        Host.Dispose();
    }
}
